// Connection: moves bytes between one socket and its Session. The client's first bytes decide between HTTP/2
// and HTTP/1.1. An idle connection holds no buffer.
//
// Owner: a Worker and the pending socket operations. Threads: the worker's.
//
// Invariant: close() runs once, reports `disconnected`, and the connection never uses its worker afterwards.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "server/grpc/session.h"
#include "server/net/stream.h"

namespace paddock::grpc {

class Worker;

class Connection : public std::enable_shared_from_this<Connection> {
 public:
  Connection(Worker& worker, net::Stream stream, uint64_t id, etcd::Caller caller);

  // Reads once, or waits until there is something to read.
  void read();
  void deliver(etcd::CallOutput&& output);
  // Writes what the session has to send. Only the worker calls it, after Worker::flush_soon().
  void flush();
  void tick();
  void drain();
  // `reason` is logged unless it is empty.
  void close(const std::string& reason = {});

 private:
  void await_input();
  void await_room();
  void receive(std::string_view bytes);
  void flush_soon();
  bool write(std::string_view bytes);
  void finish();

  Worker& worker_;
  net::Stream stream_;
  ConnectionState state_;
  std::unique_ptr<Session> session_;  // null until the protocol is known
  std::string first_bytes_;
  Instant first_bytes_due_;
  std::string unsent_;
  bool reading_ = false;  // a wait for input is pending, here or in the worker's queue
  bool awaits_room_ = false;
  bool flush_pending_ = false;
  bool closed_ = false;
};

}  // namespace paddock::grpc
