// Worker: the connections of the etcd port that run on one thread, which is an I/O thread or the loop. It
// works in rounds. It reads from all sockets that are ready, reports their events as one batch, and then
// writes to each socket once.
//
// Owner: the Server, through shared_ptr. Threads: that of its io_context, except where a method says
// otherwise.
//
// Invariants:
// 1. It stops reading while too many of its events wait for the loop.
// 2. Every connection that it adopts or refuses is reported as `disconnected` once, unless close() comes
// first.
#pragma once

#include <atomic>
#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <functional>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include "server/grpc/connection.h"
#include "server/net/remark_pace.h"

namespace paddock::grpc {

struct WorkerReport {
  std::vector<etcd::CallEvent> events;
  std::string remark;  // for the log; at most one a second
  size_t weight = 0;   // to be passed to Worker::acknowledge()
};

class Worker : public std::enable_shared_from_this<Worker> {
 public:
  // Any thread. `report` is called on the worker's thread, never from within one of its public methods.
  Worker(boost::asio::io_context& io, const Limits& limits, std::function<void(WorkerReport&&)> report);
  ~Worker() { close(); }
  Worker(const Worker&) = delete;
  Worker& operator=(const Worker&) = delete;

  // Any thread.
  boost::asio::io_context& io() const { return io_; }
  // Any thread. The loop has processed a report.
  void acknowledge(size_t weight);

  void adopt(uint64_t id, net::Stream stream, etcd::Caller caller);
  // Moves from `output`. It reaches the socket with flush().
  void deliver(etcd::CallOutput& output);
  void flush();
  // While draining, connections end as soon as their calls are answered, and new ones are closed.
  void set_draining(bool draining);
  void close();

  // ---- For its connections
  ThreadState& state() { return state_; }
  boost::asio::mutable_buffer read_buffer();
  // Empty. Valid until the next call.
  std::string& write_buffer();
  // If it returns true, the worker calls Connection::read() later.
  bool postpones_read(std::shared_ptr<Connection> connection);
  void flush_soon(std::shared_ptr<Connection> connection);
  // Reports the events and flushes, after the handlers that are ready now.
  void schedule_round_end();
  void remark(const etcd::Caller& caller, const std::string& reason);
  void remark_rejection(const etcd::Caller& caller, const std::string& reason);
  void closed(uint64_t id);

 private:
  void read_clock();
  void end_round();
  bool is_congested() const;
  void resume_reads();
  void arm_tick();
  void for_each_connection(void (Connection::*method)());

  boost::asio::io_context& io_;
  const std::function<void(WorkerReport&&)> report_;
  ThreadState state_;
  std::unordered_map<uint64_t, std::shared_ptr<Connection>> connections_;
  std::vector<std::shared_ptr<Connection>> to_flush_;
  std::vector<std::shared_ptr<Connection>> to_read_;
  std::atomic<size_t> unacknowledged_ = 0;
  std::string read_buffer_;
  std::string write_buffer_;
  std::string remark_;
  net::RemarkPace remark_pace_;
  boost::asio::steady_timer tick_timer_;
  bool ticking_ = false;
  bool round_end_scheduled_ = false;
  bool draining_ = false;
  bool closed_ = false;
};

}  // namespace paddock::grpc
