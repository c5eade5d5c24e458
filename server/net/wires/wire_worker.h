// WireWorker: the end of a WireChannel that runs on an I/O thread. It owns the sockets and their TLS
// sessions, forwards what they receive, and writes what the loop sends. It makes no decisions about clients.
//
// Owner: its channel, which hands it to the thread for close(). Threads: the I/O thread, after construction.
// wire_channel.h lists the invariants.
#pragma once

#include <boost/asio/io_context.hpp>
#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "server/net/threads/mailbox.h"
#include "server/net/wires/poller.h"
#include "server/net/wires/wire_batch.h"

namespace paddock::net {

class WireWorker {
 public:
  using Clock = std::function<std::chrono::steady_clock::time_point()>;

  WireWorker(boost::asio::io_context& io, std::shared_ptr<Mailbox<WireBatch>> to_loop, Clock clock);
  ~WireWorker();
  WireWorker(const WireWorker&) = delete;
  WireWorker& operator=(const WireWorker&) = delete;

  void execute(std::vector<WireBatch>& batches);
  // Closes all sockets without telling the loop.
  void close();

 private:
  class Socket;

  void execute(WireBatch& batch);
  void flush();

  const std::shared_ptr<Mailbox<WireBatch>> to_loop_;
  const Clock clock_;
  const std::shared_ptr<Poller> poller_;
  std::vector<std::unique_ptr<Socket>> sockets_;  // by slot
  std::string scratch_;
  WireBatch staged_;
};

}  // namespace paddock::net
