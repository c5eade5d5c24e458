// The etcd API as a protocol above HTTP (server/http/exchange.h). An Exchange turns one request into the
// events of a call (protocol/etcd/call.h), and the call's outputs into the response. Its subclasses are the
// encodings: gRPC, the JSON gateway, and the status pages. Pure.
//
// Invariants:
// 1. A call that was opened ends with the service's final output or with one `cancel`, at the latest when
//    the exchange is destroyed.
// 2. Every byte of the service's output is reported as drained, whether it was sent or discarded.
// 3. After the response has ended, further input and output are ignored.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/etcd/call.h"
#include "server/etcd/port/request_queue.h"
#include "server/etcd/port/server_options.h"
#include "server/http/session.h"

namespace paddock::etcd::port {

// The state that the calls of one thread share.
struct CallState {
  Limits limits;
  std::vector<etcd::CallEvent> events{};  // for the service
  size_t incomplete_bytes = 0;
  size_t json_stream_bytes = 0;
  std::shared_ptr<PortMemory> memory = std::make_shared<PortMemory>();
  RequestQueue large_requests{};
  std::vector<std::string> refused{};  // the address of each call that failed for lack of memory
};

// The parts of a request's head that matter here.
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

// One connection. It chooses the encoding of each request.
class ConnectionState final : public http::Responder {
 public:
  ConnectionState(http::ThreadState& state, CallState& shared, uint64_t connection, etcd::Caller client)
      : Responder(state, shared.limits, connection),
        calls(shared),
        caller(std::make_shared<const etcd::Caller>(std::move(client))) {
    receive_cap = {shared.memory->buffer_permits, shared.limits.max_uncapped_uploaders};
  }

  Result<std::unique_ptr<http::Session>> open_session(std::string_view first_bytes) override;
  void begin_head() override { head_.clear(); }
  void add_field(std::string_view name, std::string_view value) override { head_.add(name, value); }
  std::unique_ptr<http::Exchange> start(uint32_t stream, http::Version version) override;

  // `session` is this connection's.
  void deliver(http::Session& session, etcd::CallOutput&& output);
  // For a call that RequestQueue::take_granted() has returned.
  void resume(http::Session& session, uint32_t stream);
  etcd::CallEvent& add_event(etcd::CallEvent::Kind kind, uint32_t stream);
  void note_drained(size_t bytes);

  CallState& calls;
  const std::shared_ptr<const etcd::Caller> caller;
  size_t request_bytes = 0;
  size_t drained_bytes = 0;  // not yet reported

 private:
  RequestHead head_;
};

class Exchange : public http::Exchange {
 public:
  ~Exchange() override;

  void receive(std::string_view body) override;
  void end_request() override;
  // Ignored if it has a claim.
  void claim_memory(size_t bytes) final;
  void expire() override;
  // Ends the call with Unavailable, now or once its request has arrived.
  void stop_if_long_lived() override;

 protected:
  Exchange(ConnectionState& connection, uint32_t stream, const RequestHead& head,
           std::string_view content_type);

  virtual void on_body(std::string_view body) = 0;
  virtual void on_body_end() = 0;
  // A message or a part of one. The subclass must pass output.size() as credit to the queue or to release().
  virtual void on_output(etcd::CallOutput&& output) = 0;
  // The response ends with code() and error().
  virtual void on_end() {}

  const Limits& limits() const { return connection_.calls.limits; }
  etcd::GrpcCode code() const { return code_; }
  const std::string& error() const { return error_; }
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

  bool require_leader_;
  bool long_lived_ = false;

 private:
  friend class ConnectionState;

  void deliver(etcd::CallOutput&& output);
  void on_taken(size_t credit) override { release(credit); }
  void release_claim();
  void leave_service(etcd::GrpcCode code);

  ConnectionState& connection_;
  const uint32_t stream_;
  std::string token_;
  int64_t timeout_ms_;
  size_t request_bytes_ = 0;                    // this exchange's share of ConnectionState::request_bytes
  size_t incomplete_bytes_ = 0;                 // and of CallState::incomplete_bytes
  std::unique_ptr<RequestQueue::Claim> claim_;  // of a large request, until its response begins
  size_t unsent_credit_ = 0;
  size_t drained_credit_ = 0;  // not yet reported for the call
  bool in_service_ = false;
  bool stopping_ = false;
  etcd::GrpcCode code_ = etcd::GrpcCode::ok;
  std::string error_;
};

std::unique_ptr<Exchange> start_grpc(ConnectionState& connection, uint32_t stream, const RequestHead& head);
std::unique_ptr<Exchange> start_gateway(ConnectionState& connection, uint32_t stream, const RequestHead& head,
                                        etcd::Method method, http::Version version);
// /version, /metrics, the health checks, and errors for everything else.
std::unique_ptr<Exchange> start_status_page(ConnectionState& connection, uint32_t stream,
                                            const RequestHead& head);

}  // namespace paddock::etcd::port
