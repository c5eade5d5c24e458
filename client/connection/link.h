// Link: keeps one Session connected to some server of a connect string: connects, carries bytes and time to
// the session, and tells its events.
//
// Thread rule: everything on the executor given at construction, including the handler; the handler is never
// called from inside start(), wake(), set_hosts() or stop(). Logins that wait for others have threads of
// their own. The destructor waits for those alone that are not self-contained (protocol/sasl/initiator.h).
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/steady_timer.hpp>
#include <functional>
#include <future>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "client/connection/failover_probe.h"
#include "client/connection/host_cycle.h"
#include "client/connection/scout.h"
#include "client/session/session.h"
#include "client/thread_check.h"
#include "client/transport.h"
#include "protocol/errands/errands.h"

namespace paddock::client {

struct LinkOptions {
  SessionOptions session;
  int32_t connect_timeout_ms = 5000;  // as in ClientOptions
  bool renew_sessions = false;        // an expired session is followed by a new one
  MakeTransport transport = nullptr;  // TCP when not given
  int32_t unreachable_ms = 500;       // as in ClientOptions
};

class Link : public std::enable_shared_from_this<Link> {
 public:
  using Handler = std::function<void(SessionEvent&)>;

  Link(boost::asio::any_io_executor executor, std::vector<HostPort> hosts, const LinkOptions& options,
       uint64_t seed);
  ~Link();

  void start(Handler handler);
  // Drops the connection without a word; the handler is not called again.
  void stop();
  // To be called after a use of session(): its output and events go out soon, together.
  void wake();
  // Ends the session.
  void close();
  // A connection to a server that HostCycle::replace() wants to be left is given up soon; an attempt that has
  // not begun yet is made at one of these.
  void set_hosts(std::vector<HostPort> hosts);
  // As Client::move_to().
  void move_to(const HostPort& next);
  const HostPort& host() const { return host_; }
  Session& session() { return session_; }
  const Session& session() const { return session_; }
  // Why the latest attempt or connection failed, with the server's name, or what explain() was told since.
  // Another server's refusal during TLS follows it. Empty before the first failure.
  const std::string& last_error() const { return last_error_; }
  // The same, for any thread.
  std::string copy_of_last_error() const {
    const std::scoped_lock guard(last_error_lock_);
    return last_error_;
  }
  void explain(std::string failure) {
    const std::scoped_lock guard(last_error_lock_);
    last_error_ = std::move(failure);
  }

 private:
  using Error = boost::system::error_code;
  struct Refusal {
    HostPort host;
    std::string text;
  };

  void next_host();
  void begin_attempt();
  void leave(const HostPort& left);
  Transport::Listener listener();
  void opened();
  void settle();
  bool has_lasted() const;
  void look_for_writer();
  void take_login_step();
  void login_stepped(const std::string& place, uint64_t number, const Result<LoginToken>& token);
  void received(std::string_view bytes);
  void write();
  void explain_failure(std::string_view reason);
  void lost(std::string_view reason);
  // In a forked child, ends this copy of the session without a request and returns true.
  bool leave_to_parent();
  void pump();
  void tick();
  bool is_server_gone(Now now);
  void arm();  // the next tick()
  // True: the session had expired, and a new one has taken its place.
  bool tell_events();
  bool has_ended() const;
  std::string reason_of_end(bool renewed) const;

  // Fixed at construction
  boost::asio::any_io_executor executor_;
  const LinkOptions options_;

  Session session_;
  HostCycle hosts_;
  Handler handler_;
  std::optional<ProcessCheck> process_;  // from the first attempt on: a daemon may fork before it
  bool stopped_ = false;
  bool wake_posted_ = false;
  mutable std::mutex last_error_lock_;  // held to write last_error_, and to read it on other threads
  std::string last_error_;
  std::optional<Refusal> refusal_;  // the latest one since the last connection

  // One attempt, and the connection that comes of it
  bool under_way_ = false;
  bool attempting_ = false;
  bool writing_ = false;
  bool looks_often_ = false;  // the next tick() comes soon, for a request waits
  HostPort host_;
  int64_t patience_ms_ = 0;
  Instant deadline_;
  Instant settled_;  // once it is no attempt any more
  const std::shared_ptr<Transport> transport_;
  boost::asio::steady_timer pause_;
  boost::asio::steady_timer ticker_;
  std::shared_ptr<Scout> scout_;  // once there is work for it
  std::optional<FailoverProbe> probe_;  // while the server's host is silent
  // Logins
  std::optional<LoginStep> waiting_step_;   // for host_
  std::set<std::string> logins_under_way_;  // with these hosts; "": one that is not self-contained
  std::future<void> borrowed_;              // the end of that one
  errands::Errands errands_;
};

}  // namespace paddock::client
