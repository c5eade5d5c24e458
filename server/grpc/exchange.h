// Exchange: one HTTP request and its response, independent of the HTTP version. It turns the request into
// the events of a call (protocol/etcd/call.h), and the call's outputs into the response. Its subclasses are
// the encodings: gRPC, the JSON gateway, and the status pages. Pure.
//
// Owner: a Session, which feeds the body in and sends the response out.
//
// Invariants:
// 1. A call that was opened ends with the service's final output or with one `cancel`, at the latest when
//    the exchange is destroyed.
// 2. Every byte of the service's output is reported as drained, whether it was sent or discarded.
// 3. After the response has ended, further input and output are ignored.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/time.h"
#include "protocol/etcd/call.h"
#include "server/grpc/limits.h"
#include "server/grpc/output_queue.h"

namespace paddock::grpc {

inline constexpr Instant kNever{std::numeric_limits<int64_t>::max()};

// The state that all connections of one thread share.
struct ThreadState {
  Limits limits;
  Instant now;
  std::vector<etcd::CallEvent> events;  // for the service
  size_t incomplete_bytes = 0;
  size_t open_streams = 0;  // of HTTP/2
  size_t max_open_streams = 100'000;
};

// The state that the exchanges of one connection share. It must outlive them.
struct ConnectionState {
  ThreadState& thread;
  uint64_t id = 0;
  std::shared_ptr<const etcd::Caller> caller{};
  size_t request_bytes = 0;
  size_t drained_bytes = 0;  // not yet reported
  std::string rejection{};   // why a stream was reset; not yet logged

  etcd::CallEvent& add_event(etcd::CallEvent::Kind kind, uint32_t stream);
  void note_drained(size_t bytes);
};

// The parts of a request's head that matter here. A session reuses one object for all requests.
struct RequestHead {
  std::string method;
  std::string target;
  std::string token;
  std::string encoding;  // grpc-encoding
  bool is_grpc = false;
  bool require_leader = false;
  int64_t timeout_ms = 0;  // -1 if grpc-timeout is malformed
  uint64_t content_length = 0;

  void clear();
  // `name` is in lower case.
  void add(std::string_view name, std::string_view value);
};

class Exchange {
 public:
  // Chooses the encoding. A request that cannot be served gets an exchange whose response is an error.
  static std::unique_ptr<Exchange> start(ConnectionState& connection, uint32_t stream,
                                         const RequestHead& head);

  virtual ~Exchange();
  Exchange(const Exchange&) = delete;
  Exchange& operator=(const Exchange&) = delete;

  // ---- The request
  void receive(std::string_view body);
  void end_request();
  // False while the service has paused the stream or the client does not read the responses.
  bool wants_input() const { return !paused_ && output_.size() < kPauseInputBytes; }
  // The size of a unary request that has been announced and has not arrived completely, or 0.
  virtual size_t announced_bytes() const { return 0; }

  // ---- The service and the clock
  void deliver(etcd::CallOutput&& output);
  // When expire() has something to do.
  Instant due() const { return std::min(deadline_, body_deadline_); }
  void expire();
  // Restarts the timeout for the body, for a session that is itself holding the request back.
  void extend_body_timeout();
  // For a shutdown: ends the call with Unavailable if it could otherwise stay open indefinitely, now or once
  // its request has arrived.
  void stop_if_long_lived();

  // ---- The response
  bool has_response() const { return ended_ || !output_.empty(); }
  int http_status() const { return http_status_; }
  std::string_view content_type() const { return content_type_; }
  const OutputQueue& output() const { return output_; }
  void take_output(size_t count, std::string& out);
  // Nothing more will be added to output().
  bool has_ended() const { return ended_; }
  // The body is incomplete and the encoding cannot say so, so the session must abort the response.
  bool is_broken() const { return broken_; }
  // The response is a stream of JSON messages.
  virtual bool is_stream() const { return false; }
  // For gRPC, which ends with trailers.
  virtual bool has_trailers() const { return false; }
  etcd::GrpcCode code() const { return code_; }
  const std::string& error() const { return error_; }

 protected:
  Exchange(ConnectionState& connection, uint32_t stream, const RequestHead& head,
           std::string_view content_type);

  virtual void on_body(std::string_view body) = 0;
  virtual void on_body_end() = 0;
  // A message or a part of one. The subclass must pass output.size() as credit to the queue or to release().
  virtual void on_output(etcd::CallOutput&& output) = 0;
  // The response ends with code() and error().
  virtual void on_end() {}

  const Limits& limits() const { return connection_.thread.limits; }
  // Sends the `open` event.
  void open(etcd::Method method, std::string message);
  void send_request(std::string message);
  void half_close();
  // Accounts for the buffered part of a request. Returns false after it has failed the call over a limit.
  bool hold_incomplete(size_t bytes);
  void release(size_t credit);
  // Ends the response, and cancels the call if the service still has it.
  void end(etcd::GrpcCode code, std::string error);
  void end(etcd::Error error);
  void end_too_large(size_t size);

  OutputQueue output_;
  int http_status_ = 200;
  std::string_view content_type_;
  bool broken_ = false;
  bool require_leader_;
  bool long_lived_ = false;

 private:
  static constexpr size_t kPauseInputBytes = size_t{1} << 20;

  void leave_service(etcd::GrpcCode code);

  ConnectionState& connection_;
  const uint32_t stream_;
  std::string token_;
  int64_t timeout_ms_;
  Instant deadline_ = kNever;
  Instant body_deadline_ = kNever;
  size_t request_bytes_ = 0;     // this exchange's share of ConnectionState::request_bytes
  size_t incomplete_bytes_ = 0;  // and of ThreadState::incomplete_bytes
  size_t unsent_credit_ = 0;
  size_t drained_credit_ = 0;  // not yet reported for the call
  bool in_service_ = false;
  bool stopping_ = false;
  bool paused_ = false;
  bool ended_ = false;
  etcd::GrpcCode code_ = etcd::GrpcCode::ok;
  std::string error_;
};

std::unique_ptr<Exchange> start_grpc(ConnectionState& connection, uint32_t stream, const RequestHead& head);
std::unique_ptr<Exchange> start_gateway(ConnectionState& connection, uint32_t stream, const RequestHead& head,
                                        etcd::Method method);
// /version, /metrics, the health checks, and errors for everything else.
std::unique_ptr<Exchange> start_status_page(ConnectionState& connection, uint32_t stream,
                                            const RequestHead& head);

}  // namespace paddock::grpc
