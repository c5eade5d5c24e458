// AdminPort: the commands of a server's admin port (docs/monitoring.md). Every call blocks.
//
// Failure: a function that returns an exit code has reported the error to the shell.
#pragma once

#include <boost/asio/io_context.hpp>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "client/connection/tls_context.h"
#include "client/program/shell/backups/admin_address.h"
#include "client/program/shell/shell.h"
#include "protocol/http/client.h"

namespace paddock::client::shell {

class AdminPort {
 public:
  explicit AdminPort(Shell& shell) : shell_(shell) {}

  // Takes the credentials of `target`, or of kDigestFlag.
  ExitCode begin(cli::Target target, const Arguments& arguments);
  bool uses_profile() const { return uses_profile_; }
  // Later requests go to the first of these hosts that accepts a connection.
  ExitCode use(AdminAddress address);

  // Client ports of the same ensemble at which a Paddock server is serving. Empty if none is known.
  const std::vector<HostPort>& client_ports() const { return client_ports_; }
  void add_client_port(HostPort address) { client_ports_.push_back(std::move(address)); }

  // Runs a command that needs no login, and sends no credentials. A fault names the port; the shell hears
  // nothing. A response that is not a JSON object gives an empty object.
  Result<Json> query(std::string_view command);

  // Downloads the whole tree, and waits out the rate limit first. `zxid` is set before the first piece.
  using TakePiece = std::function<ExitCode(std::string_view piece)>;
  ExitCode fetch_snapshot(int64_t& zxid, const TakePiece& take);

  // Tells the server that its last snapshot is stored as a backup. Errors are ignored: only a metric depends
  // on it, and other servers do not have the command.
  void confirm_backup();

  // Gives the ensemble a snapshot of `bytes` bytes. `command`: one that restores, with its parameters.
  // `next`: the next piece, never empty. If the rate limit refuses it, nothing is reported and
  // is_rate_limited() is true.
  struct Restored {
    int64_t zxid = 0;      // where the restored tree begins
    int64_t revision = 0;  // after restore_etcd
  };
  using NextPiece = std::function<ExitCode(std::string& piece)>;
  ExitCode restore(std::string_view command, uint64_t bytes, const NextPiece& next, Restored& restored);

  bool is_rate_limited() const { return is_rate_limited_; }
  // Sleeps until the request that was rate limited is worth repeating. Gives up after 15 minutes, unless the
  // server says how long the limit lasts.
  ExitCode wait_for_rate_limit();

  // The last refusal came from a server that serves nobody.
  bool is_out_of_service() const { return is_out_of_service_; }
  // That server has no leader, and so does not wait for an interrupted restore. 0.8.0 does not reveal it.
  bool lacks_leader() const { return is_out_of_service_ && client_->status() == 503; }
  // The last snapshot came from a server that reached no quorum, so it can lack acknowledged writes.
  bool may_be_stale() const { return may_be_stale_; }
  // The last snapshot came from a server that reported paddock.isolation.
  bool is_isolated() const { return is_isolated_; }

 private:
  using Error = http::Client::Error;

  // Runs one operation of `client_` to its end. If it takes longer than `timeout_`, the connection closes.
  Error await(const std::function<void(http::Client::Done)>& operation);
  // Closes the connection, and ends its operation.
  Error time_out();
  // As receive(), but it waits as long as the server responds on other connections, or until an interrupt.
  Error await_snapshot_head();
  bool is_server_alive() const;
  Status connect(uint64_t max_body_bytes);
  Status connect_to(const HostPort& host);
  Error send(std::string_view bytes);
  Error receive();
  Error receive_all();
  // `bytes` is the length of the body that follows.
  Error send_head(std::string_view method, std::string_view command, uint64_t bytes, bool with_login = true);
  // `has_answered`: the server has shown that it agrees with this side about TLS.
  std::string loss_text(const Error& error, bool has_answered) const;
  ExitCode lost(const Error& error, bool has_answered);
  ExitCode unreachable(const Fault& fault);
  ExitCode try_snapshot(int64_t& zxid, const TakePiece& take);
  // Records whether the response is a rate limit, and returns that.
  bool note_rate_limit();
  ExitCode refused(unsigned status, const std::string& body);

  Shell& shell_;
  AdminAddress address_;
  std::vector<HostPort> client_ports_;
  TlsOptions tls_options_;
  TlsContext tls_;  // null: plain HTTP
  std::string authorization_;
  HostPort host_;            // that is asked
  std::string name_;         // its text
  std::string wait_reason_;  // the error text of the last response with status 429
  bool uses_profile_ = false;
  bool is_out_of_service_ = false;
  bool is_rate_limited_ = false;
  bool may_be_stale_ = false;
  bool is_isolated_ = false;
  std::optional<std::chrono::seconds> retry_after_;
  std::chrono::milliseconds waited_{0};  // for rate limits, by this command
  std::chrono::seconds timeout_{0};
  boost::asio::io_context io_;
  std::shared_ptr<http::Client> client_;
};

}  // namespace paddock::client::shell
