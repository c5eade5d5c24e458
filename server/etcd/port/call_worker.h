// CallWorker: the connections of the etcd port that run on one thread, which is an I/O thread or the loop. It
// reports the events of each round of its http::Worker as one batch.
//
// Owner: the Server, through shared_ptr. Threads: that of its io_context, unless a method says otherwise.
//
// Invariants:
// 1. It stops reading while too many of its events wait for the loop.
// 2. Every connection that it adopts or refuses is reported as `disconnected` once, unless close() comes
//    first.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "server/etcd/port/exchange.h"
#include "server/http/worker.h"
#include "server/net/remark_pace.h"

namespace paddock::etcd::port {

struct WorkerReport {
  std::vector<etcd::CallEvent> events;
  std::string remark;                // for the log; at most one a second
  std::vector<std::string> refused;  // see CallState
  size_t weight = 0;                 // to be passed to CallWorker::acknowledge()
};

class CallWorker {
 public:
  // Any thread. `on_report` is called on the worker's thread, never from within one of its public methods.
  CallWorker(boost::asio::io_context& io, const Limits& limits, std::shared_ptr<PortMemory> memory,
             std::function<void(WorkerReport&&)> on_report);
  ~CallWorker() { close(); }

  // Any thread.
  boost::asio::io_context& io() const { return http_->io(); }
  // Any thread. The loop has processed a report.
  void acknowledge(size_t weight);

  void adopt(uint64_t id, net::Stream stream, etcd::Caller caller);
  // Moves from `outputs`, and writes them to the sockets.
  void deliver(std::vector<etcd::CallOutput>& outputs);
  // While draining, connections end as soon as their calls are answered, and new ones are closed.
  void set_draining(bool draining);
  void close() { http_->close(); }
  void remark(const etcd::Caller& caller, std::string_view action, const std::string& reason);
  void report_closed(uint64_t id);

 private:
  void report();
  void resume_granted();

  const std::function<void(WorkerReport&&)> report_;
  CallState calls_;
  std::atomic<size_t> unacknowledged_ = 0;
  std::string remark_;
  net::RemarkPace remark_pace_;
  bool draining_ = false;
  std::shared_ptr<http::Worker> http_;
};

}  // namespace paddock::etcd::port
