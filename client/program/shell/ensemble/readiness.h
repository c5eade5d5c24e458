// Finds out whether one server serves clients, in the way that a client does: it opens a session, sends a
// `sync`, and closes the session. That needs no four-letter word and no permission, also on Apache ZooKeeper.
//
// Each client knows a single address, so no other server can respond in place of the named one.
//
// Owner: the thread that runs the executor. Nothing here blocks.
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <chrono>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "client/cli/connect.h"
#include "client/client.h"
#include "protocol/errands/resolver.h"

namespace paddock::client::shell {

// One address. It reconnects until the server has responded.
class ReadinessProbe {
 public:
  enum class State { waiting, serving, login_rejected };

  ReadinessProbe(const boost::asio::any_io_executor& executor, HostPort address,
                 cli::ConnectionOptions options);

  // Repeats a request that has failed.
  void poll();
  void close();

  State state() const { return progress_->state; }
  bool has_session() const { return client_.state() == SessionState::connected; }
  std::string last_error() const;
  const HostPort& address() const { return address_; }
  const cli::ConnectionOptions& options() const { return options_; }

 private:
  // Shared with the callback, which may outlive the probe.
  struct Progress {
    State state = State::waiting;
    bool has_request = false;
    ErrorCode error = ErrorCode::ok;
  };

  const HostPort address_;
  const cli::ConnectionOptions options_;
  const std::shared_ptr<Progress> progress_ = std::make_shared<Progress>();
  Client client_;
  bool is_closed_ = false;
};

// One name. Several addresses of one family may be different servers, so each of them must serve. One family
// suffices, because a server often listens on only one of the two addresses of a name such as localhost.
class ServerReadiness {
 public:
  ServerReadiness(boost::asio::any_io_executor executor, HostPort server, cli::ConnectionOptions options);

  // Call it regularly. It also resolves the name again, because addresses may appear while servers start.
  void poll();
  // Starts again with other TLS settings or another login.
  void restart(cli::ConnectionOptions options);
  // Closes the sessions. The executor must run until has_session() is false.
  void close();

  // Once true, it stays true.
  bool is_serving() const { return is_serving_; }
  bool has_session() const;
  bool has_several_addresses() const { return probes_.size() > 1; }
  // Those that have not served yet. Empty while the name does not resolve.
  std::vector<const ReadinessProbe*> pending() const;
  const HostPort& server() const { return server_; }
  const cli::ConnectionOptions& options() const { return options_; }

 private:
  void probe_addresses(const errands::Resolver::Endpoints& endpoints);
  bool has_serving_family() const;

  const boost::asio::any_io_executor executor_;
  const HostPort server_;
  cli::ConnectionOptions options_;
  std::map<std::string, ReadinessProbe> probes_;  // by address, or the only one by the name
  std::chrono::steady_clock::time_point next_lookup_;
  bool is_serving_ = false;
  errands::Resolver resolver_;
};

}  // namespace paddock::client::shell
