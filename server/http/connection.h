// Connection: moves bytes between one socket and its Session. An idle connection holds no buffer.
//
// Owner: a Worker and the pending socket operations. Threads: the worker's.
//
// Invariant: close() runs once, and the connection never uses its worker afterwards.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "server/http/session.h"
#include "server/net/stream.h"

namespace paddock::http {

class Worker;

inline constexpr std::string_view kStalledReader =
    "it has stopped reading a large response, and other clients wait for that memory; request less, or give "
    "the server more memory";

class Connection : public std::enable_shared_from_this<Connection> {
 public:
  Connection(Worker& worker, net::Stream stream, std::unique_ptr<Responder> responder);

  Responder& responder() const { return *responder_; }
  // Null until the responder has chosen the HTTP version.
  Session* session() const { return session_.get(); }
  // Closing it now would lose no response.
  bool is_idle() const { return !awaits_room_ && responder_->is_idle(); }

  void start();
  // Reads once, or waits until there is something to read.
  void read();
  // Has the worker call flush() at the end of its round.
  void flush_soon();
  // Writes what the session has to send. Only the worker calls it.
  void flush();
  void tick();
  void drain();
  // `reason` is logged unless it is empty.
  void close(const std::string& reason = {});

 private:
  void await_input();
  void await_room();
  void receive(std::string_view bytes);
  bool write(std::string_view bytes);
  int64_t stalled_ms();
  void finish();

  Worker& worker_;
  net::Stream stream_;
  std::unique_ptr<Responder> responder_;
  std::unique_ptr<Session> session_;
  std::string first_bytes_;
  Instant first_bytes_due_;
  std::string unsent_;
  Instant awaits_room_since_;  // or since the client last took something
  int kernel_bytes_ = 0;       // of output, at the last tick
  bool input_ended_ = false;
  bool reading_ = false;  // a wait for input is pending, here or in the worker's queue
  bool awaits_room_ = false;
  bool flush_pending_ = false;
  bool closed_ = false;
};

}  // namespace paddock::http
