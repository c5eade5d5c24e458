// UndoLink: the requests of `paddock etcd restore --prefix` (protocol/etcd_snapshot/undo_messages.h). It
// repeats a request through a lost connection or an election, for up to a minute.
//
// Failure: a function that returns an exit code has reported the error to the shell.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "client/program/shell/ensemble/attendance.h"
#include "protocol/etcd_snapshot/undo_messages.h"

namespace paddock::client::tools {

class UndoLink {
 public:
  // `shell` and `arguments` must outlive it.
  UndoLink(shell::Shell& shell, const shell::Arguments& arguments, std::vector<HostPort> servers)
      : shell_(shell), arguments_(arguments), servers_(std::move(servers)) {}

  // Connects, logs in and reads the status. The other functions require its success.
  shell::ExitCode open();
  // Fails if the keyspace has been replaced since open(), or if the request's revision is compacted.
  shell::ExitCode send(etcd_snapshot::UndoRequest request);
  // Of the last successful send(). Valid until the next one.
  const etcd_snapshot::UndoReply& reply() const { return reply_; }
  const etcd_snapshot::UndoStatus& status() const { return status_; }
  shell::Connection& connection() { return server_->connection(); }

  // Reports that the wanted state is no longer kept, and names the command that restores from a backup.
  shell::ExitCode refuse_lost_history(const std::string& cause);
  shell::ExitCode refuse_compacted(int64_t revision);

 private:
  // Returns an error of the client protocol, or leaves the result in `reply_`.
  ErrorCode attempt(const std::string& request);

  shell::Shell& shell_;
  const shell::Arguments& arguments_;
  const std::vector<HostPort> servers_;
  std::optional<shell::Attendance> server_;
  std::string reply_bytes_;
  etcd_snapshot::UndoReply reply_;
  etcd_snapshot::UndoStatus status_;
  size_t fragment_bytes_ = 512;  // until a reply states the server's limit
};

}  // namespace paddock::client::tools
