// Attendance: an operator's connection to one server, for its maintenance (OpCode::maintain). A drained
// server takes it in, too.
#pragma once

#include <string>
#include <vector>

#include "client/connect_string.h"
#include "client/program/shell/shell.h"
#include "protocol/client/records.h"

namespace paddock::client::shell {

struct ServerMaintenance {
  MaintenanceStage stage = MaintenanceStage::in_service;
  int64_t server = 0;
  int64_t leader = -1;
  int64_t clients = 0;
  int64_t let_go = 0;
  int64_t cut_short = 0;
  int64_t to_go = 0;
  int64_t strays = 0;
  std::vector<int64_t> away;
};

// Whoever asks counts as no client from then on.
Outcome<ServerMaintenance> ask_of(Connection& connection, MaintenanceTask task, int64_t value = 0);

class Attendance {
 public:
  // Says what goes wrong by way of `shell`, which must outlive it. With several servers it attends the one
  // that takes it in.
  Attendance(Shell& shell, std::vector<HostPort> servers);
  Attendance(Shell& shell, const HostPort& server) : Attendance(shell, std::vector{server}) {}

  // Connects, and proves who is asked for by kDigestFlag. The other functions require this call.
  ExitCode begin(const Arguments& arguments);
  // As begin(), for a server that the user has named, and that may belong to another ensemble.
  ExitCode begin_named(const Arguments& arguments);
  // connection_loss: nobody answers just now; the connection is looked for by itself.
  Outcome<ServerMaintenance> ask(MaintenanceTask task, int64_t value = 0) {
    return ask_of(*connection_, task, value);
  }
  // A command of the port for operators (protocol/client/server_question.h). Both are JSON.
  Outcome<std::string> inquire(std::string_view command, const std::string& parameters);
  // Complains of an error of ask(), and says which exit code that is.
  ExitCode refuse(ErrorCode err);
  // The connection cannot be used again.
  bool has_ended() const { return !connection_ || connection_->ended(); }
  Connection& connection() { return *connection_; }
  const MakeTransport& transport() const { return transport_; }
  const std::string& name() const { return connection_->servers(); }

 private:
  ExitCode begin_with(Result<cli::Target> target, const Arguments& arguments);

  Shell& shell_;
  const std::vector<HostPort> servers_;
  MakeTransport transport_;
  std::unique_ptr<Connection> connection_;
};

}  // namespace paddock::client::shell
