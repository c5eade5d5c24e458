// AdminPort: the commands `snapshot` and `restore` of a server's admin port (docs/monitoring.md).
//
// Failure: each function complains to the shell and returns the exit code.
#pragma once

#include <boost/beast/core/flat_buffer.hpp>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "client/shell/backups/admin_address.h"
#include "client/shell/backups/admin_stream.h"
#include "client/shell/shell.h"

namespace paddock::client::shell {

class AdminPort {
 public:
  explicit AdminPort(Shell& shell) : shell_(shell) {}

  // Finds out whom to ask, and as who, by kAdminFlag and kDigestFlag.
  ExitCode begin(const Arguments& arguments);

  // All that the ensemble holds. `zxid` is known before the first piece comes.
  using TakePiece = std::function<ExitCode(std::string_view piece)>;
  ExitCode fetch_snapshot(int64_t& zxid, const TakePiece& take);

  // Gives the ensemble a snapshot of `bytes` bytes. `next`: the next piece of it, never empty. `zxid`: where
  // the restored tree begins.
  using NextPiece = std::function<ExitCode(std::string& piece)>;
  ExitCode restore(uint64_t bytes, const NextPiece& next, int64_t& zxid);

  // The last refusal came from a server that serves nobody.
  bool is_out_of_service() const { return is_out_of_service_; }

 private:
  using Error = AdminStream::Error;

  ExitCode connect();
  // The head of a request. `bytes`: of the body that follows.
  Error send_head(std::string_view method, std::string_view command, uint64_t bytes);
  // `has_answered`: the server has shown that it speaks as this side does, with TLS or without it.
  ExitCode lost(const Error& error, bool has_answered);
  ExitCode refused(unsigned status, const std::string& body);

  Shell& shell_;
  AdminAddress address_;
  TlsContext tls_;  // null: plain HTTP
  std::string authorization_;
  std::string name_;  // of who is asked
  bool is_out_of_service_ = false;
  AdminStream stream_;
  boost::beast::flat_buffer buffer_;
};

}  // namespace paddock::client::shell
