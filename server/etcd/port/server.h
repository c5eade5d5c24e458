// Server: the etcd port. It serves gRPC over HTTP/2 and the JSON gateway over HTTP/1.1 and HTTP/2, with or
// without TLS. The loop accepts connections on one or more listeners and gives each to a CallWorker on an
// I/O thread. Calls reach the loop as the events of protocol/etcd/call.h.
//
// Owner: the host, which must destroy it before the IoThreads. Threads: the loop thread. The handlers are
// never called from within a method of this class, nor after its destruction.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_set>
#include <utility>
#include <vector>

#include "protocol/base/result.h"
#include "protocol/etcd/call.h"
#include "server/etcd/port/server_options.h"
#include "server/net/listener.h"
#include "server/net/remark_pace.h"
#include "server/net/threads/io_threads.h"
#include "server/net/threads/mailbox.h"
#include "server/net/tls/tls_context.h"

namespace paddock::etcd::port {

class CallWorker;
struct PortMemory;
struct WorkerReport;

class Server {
 public:
  // Receives a batch of events, and may move from them.
  using EventHandler = std::function<void(std::vector<etcd::CallEvent>&)>;
  // Receives text for the log, at a limited rate.
  using RemarkHandler = std::function<void(std::string_view)>;

  Server(net::IoThreads& threads, ServerOptions options, EventHandler on_events, RemarkHandler on_remark);
  ~Server();
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  // Loads the certificates and opens all listeners. It may be called again after a fault.
  Status listen();
  // `listener` is an index into ServerOptions::listeners.
  uint16_t port(size_t listener = 0) const { return listeners_.at(listener)->port(); }
  size_t connections() const { return connections_; }
  // Ignores the listeners that serve only status pages, because they stay open while the server drains.
  bool has_clients() const { return connections_ > status_connections_.size(); }
  // Null without TLS.
  net::TlsContexts* tls() const { return tls_.get(); }

  // Large requests wait while they hold `budget_bytes`. Those that cannot wait may take `free_bytes` more.
  // `socket_bytes` of the free memory are in the kernel. They make requests wait, and never fail one.
  void limit_memory(size_t budget_bytes, int64_t free_bytes, int64_t socket_bytes);
  // The client address of each refusal for lack of memory since the last call.
  std::vector<std::string> take_refused() { return std::exchange(refused_, {}); }

  // Sends the service's outputs and clears the vector.
  void send(std::vector<etcd::CallOutput>& outputs);
  // While draining, new connections are closed, streams end with Unavailable so that their clients move to
  // another server, and each connection closes once its unary calls are answered.
  void set_draining(bool draining);

 private:
  struct Lane {
    std::shared_ptr<CallWorker> worker;
    // Both are null if the worker runs on the loop.
    std::shared_ptr<net::Mailbox<etcd::CallOutput>> outputs;
    std::shared_ptr<net::Mailbox<WorkerReport>> reports;
  };

  void add_lane(boost::asio::io_context& io, const Limits& limits);
  Status open(net::Listener& listener, const ListenerOptions& options);
  void accept(boost::asio::ip::tcp::socket socket, const ListenerOptions& listener);
  void receive(size_t lane, WorkerReport& report);
  void remark(std::string_view text);

  net::IoThreads& threads_;
  const ServerOptions options_;
  const EventHandler on_events_;
  const RemarkHandler on_remark_;
  const std::shared_ptr<PortMemory> memory_;
  std::vector<std::string> refused_;
  std::vector<std::unique_ptr<net::Listener>> listeners_;
  std::shared_ptr<net::TlsContexts> tls_;
  std::vector<Lane> lanes_;  // a connection's lane is its id modulo their number
  uint64_t last_connection_ = 0;
  size_t connections_ = 0;  // including those in a TLS handshake
  std::unordered_set<uint64_t> status_connections_;
  net::RemarkPace remark_pace_;
  bool draining_ = false;
};

}  // namespace paddock::etcd::port
