// Worker: the HTTP connections of one thread. It works in rounds: it reads from all sockets that are ready,
// lets its owner pass on the resulting requests as one batch, and then writes to each socket once.
//
// Example: A sends two requests and B one. Both are read, and the first read posts the end of the round.
// There, Hooks::report passes on all three. When their responses arrive, the owner gives each to its
// exchange, and calls Connection::flush_soon() and flush(). A and B then cost one write each.
//
// Owner: through shared_ptr. Threads: that of its io_context, unless a method says otherwise.
//
// Invariant: Hooks::on_closed is called once for every connection that it adopts, unless close() comes first.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "server/http/connection.h"

namespace paddock::http {

class Worker : public std::enable_shared_from_this<Worker> {
 public:
  struct Hooks {
    // The connection's exchanges have been destroyed.
    std::function<void(uint64_t id)> on_closed;
    // For the log: what the server did, such as "closed the connection", and why.
    std::function<void(const Responder&, std::string_view action, const std::string& reason)> on_problem =
        [](const Responder&, std::string_view, const std::string&) {};
    // While it is true, nothing is read. Call resume_reads() if it becomes false between rounds.
    std::function<bool()> is_congested = [] { return false; };
    // If it is true, the round ends with `report`, which is never called from within a public method.
    std::function<bool()> has_report = [] { return false; };
    std::function<void()> report{};
    // Four times a second, while there are connections.
    std::function<void()> on_tick = [] {};
  };

  // Any thread.
  Worker(boost::asio::io_context& io, Hooks hooks) : io_(io), hooks_(std::move(hooks)), tick_timer_(io) {}
  ~Worker() { close(); }
  Worker(const Worker&) = delete;
  Worker& operator=(const Worker&) = delete;

  // Any thread.
  boost::asio::io_context& io() const { return io_; }
  ThreadState& state() { return state_; }
  void read_clock();

  void adopt(net::Stream stream, std::unique_ptr<Responder> responder);
  // Null if the connection has closed.
  Connection* find(uint64_t id) const;
  // Writes now what would be written at the end of the round.
  void flush();
  // Reports and flushes after the handlers that are ready now.
  void schedule_round_end();
  void resume_reads();
  // Each connection closes as soon as its requests are answered.
  void drain();
  void close();
  bool is_closed() const { return closed_; }

 private:
  friend class Connection;

  void closed(uint64_t id);
  void end_round();
  void arm_tick();
  void for_each_connection(void (Connection::*method)());

  boost::asio::io_context& io_;
  const Hooks hooks_;
  ThreadState state_;
  std::unordered_map<uint64_t, std::shared_ptr<Connection>> connections_;
  std::vector<std::shared_ptr<Connection>> to_flush_;
  std::vector<std::shared_ptr<Connection>> to_read_;  // postponed by congestion
  std::string read_buffer_;                           // both are shared by the connections
  std::string write_buffer_;
  boost::asio::steady_timer tick_timer_;
  bool ticking_ = false;
  bool round_end_scheduled_ = false;
  bool closed_ = false;
};

}  // namespace paddock::http
