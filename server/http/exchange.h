// The interface between HTTP and the protocol above it. A Responder is that protocol on one connection. It
// creates an Exchange for each request, which takes the request's body and holds the response. Neither knows
// the socket, and both work with either HTTP version.
//
// Example: for `POST /a` with the body "xy", the session calls
//   Responder  begin_head(), add_field(":method", "POST"), add_field(":path", "/a"), ..., start()
//   Exchange   receive("xy"), end_request()
// Later the protocol finds the exchange with Session::exchange(), fills `output_`, sets `ended_`, and calls
// Session::advance(). The session sends the response through take_output(), and destroys the exchange.
//
// Owners: a Connection owns the responder, and its Session the exchanges. Threads: the connection's.
// An exchange is destroyed early if its client leaves. Its responder outlives it.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <memory>
#include <string>
#include <string_view>

#include "protocol/base/result.h"
#include "protocol/base/time.h"
#include "server/http/limits.h"
#include "server/http/output_queue.h"
#include "server/net/receive_buffer.h"

namespace paddock::http {

inline constexpr Instant kNever{std::numeric_limits<int64_t>::max()};

enum class Version : uint8_t { http10, http11, http2 };

// The state that all connections of one thread share.
struct ThreadState {
  Instant now;
  size_t open_streams = 0;  // of HTTP/2
  size_t max_open_streams = 100'000;
};

class Exchange {
 public:
  struct Trailer {
    std::string_view name{};  // a literal; empty for an unused entry
    std::string value{};
  };
  using Trailers = std::array<Trailer, 2>;

  Exchange() = default;
  virtual ~Exchange() = default;
  Exchange(const Exchange&) = delete;
  Exchange& operator=(const Exchange&) = delete;

  // ---- The request
  virtual void receive(std::string_view body) = 0;
  virtual void end_request() = 0;
  // The client sends nothing more (Limits::serves_half_closed). It may be called repeatedly.
  virtual void end_input() {}
  // False while the protocol has paused the request or the client does not read the response.
  bool wants_input() const { return !paused_ && !awaits_memory_ && output_.size() < kPauseInputBytes; }
  // The size of a message that has been announced and has not arrived completely, or 0.
  virtual size_t announced_bytes() const { return 0; }
  // That message is large, and has its turn on the connection. It may then have to wait for other
  // connections.
  virtual void claim_memory(size_t /*bytes*/) {}
  bool awaits_memory() const { return awaits_memory_; }

  // ---- Time and shutdown
  // When expire() has something to do.
  Instant due() const { return std::min(deadline_, body_deadline_); }
  virtual void expire() = 0;
  // Moves the timeout for the body, if one is running, because the server itself holds the request back.
  void extend_body_timeout(Instant until) { body_deadline_ = body_deadline_ == kNever ? kNever : until; }
  // For a shutdown: ends the response if it could otherwise stay open indefinitely.
  virtual void stop_if_long_lived() {}

  // ---- The response
  bool has_response() const { return ended_ || !output_.empty(); }
  // 0 for a broken exchange whose client gets no response at all.
  int http_status() const { return http_status_; }
  std::string_view content_type() const { return content_type_; }
  // Further header lines, each with its CRLF. They may be sent before there is output. HTTP/1.1 only.
  const std::string& header_lines() const { return header_lines_; }
  const OutputQueue& output() const { return output_; }
  void take_output(size_t count, std::string& out) { on_taken(output_.take(count, out)); }
  // Nothing more will be added to output().
  bool has_ended() const { return ended_; }
  // The body is incomplete and cannot say so itself, so the session must abort the response.
  bool is_broken() const { return broken_; }
  // HTTP/1.1 sends the response in chunks even if it is complete.
  virtual bool is_stream() const { return false; }
  // HTTP/2 only. trailers() requires has_ended().
  virtual bool has_trailers() const { return false; }
  virtual Trailers trailers() const { return {}; }

 protected:
  // Output has left the queue. `credit` is the result of OutputQueue::take().
  virtual void on_taken(size_t credit) = 0;

  OutputQueue output_;
  int http_status_ = 200;
  std::string_view content_type_;  // a literal; empty: none
  std::string header_lines_;
  Instant deadline_ = kNever;
  Instant body_deadline_ = kNever;
  bool paused_ = false;
  bool awaits_memory_ = false;
  bool ended_ = false;
  bool broken_ = false;

 private:
  static constexpr size_t kPauseInputBytes = size_t{1} << 20;
};

class Session;

class Responder {
 public:
  // `state` and `port_limits` must outlive it.
  Responder(ThreadState& state, const Limits& port_limits, uint64_t connection)
      : thread(state), limits(port_limits), id(connection) {}
  virtual ~Responder() = default;
  Responder(const Responder&) = delete;
  Responder& operator=(const Responder&) = delete;

  // Chooses the HTTP version by the client's first bytes, which may be none yet. Null: it needs more of them.
  // A fault closes the connection.
  virtual Result<std::unique_ptr<Session>> open_session(std::string_view first_bytes) = 0;

  // The heads of one connection never interleave, so a responder can reuse its memory for them.
  virtual void begin_head() = 0;
  // `name` is in lower case. The request line arrives as ":method" and ":path".
  virtual void add_field(std::string_view name, std::string_view value) = 0;
  // Never null: a request that cannot be served gets an exchange whose response is an error.
  virtual std::unique_ptr<Exchange> start(uint32_t stream, Version version) = 0;
  // True if no client waits for a response, so that the connection may be closed in favor of a new one.
  virtual bool is_idle() const { return false; }
  // True if others wait for the memory of its response, so that its client must keep reading.
  virtual bool delays_others() const { return false; }

  ThreadState& thread;
  const Limits& limits;
  const uint64_t id;  // of the connection
  net::ReceiveCap receive_cap;
  std::string rejection;  // why a stream was reset; not yet logged
};

}  // namespace paddock::http
