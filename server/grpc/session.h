// Session: the HTTP protocol of one connection to the etcd port. It takes and returns bytes and does no I/O.
// Its events for the service go to ThreadState::events, and it reads the time from ThreadState::now.
//
// Owner: a Connection, on one thread. Destroying a session cancels its calls.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include "server/grpc/exchange.h"

namespace paddock::grpc {

class Session {
 public:
  virtual ~Session() = default;

  virtual void receive(std::string_view bytes) = 0;
  virtual void deliver(etcd::CallOutput&& output) = 0;
  // Appends what can be sent now, and stops once `out` has reached `limit` bytes.
  virtual void produce(std::string& out, size_t limit) = 0;
  // Enforces timeouts. Returns true if there may be new output.
  virtual bool tick() = 0;
  // Tells the client to leave, and ends the long-lived calls. The session finishes when it has answered the
  // others, including those that the client sent before it could know.
  virtual void drain() = 0;

  // False if a call of produce() can wait until after the next deliver() or tick().
  virtual bool has_urgent_output() const { return true; }
  // False while more input could only be buffered.
  virtual bool wants_input() const = 0;
  // The connection should close after the output that produce() has returned.
  virtual bool is_finished() const = 0;
  // Why the session ended the connection; empty after a normal end.
  const std::string& failure() const { return failure_; }

 protected:
  std::string failure_;
};

// `connection` must outlive the session. An HTTP/2 session expects the client's preface as its first input.
std::unique_ptr<Session> make_http2_session(ConnectionState& connection);
std::unique_ptr<Session> make_http1_session(ConnectionState& connection);

}  // namespace paddock::grpc
