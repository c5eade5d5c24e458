#include "server/etcd/port/server.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/asio/post.hpp>
#include <utility>

#include "server/etcd/port/call_worker.h"
#include "server/net/peer_text.h"
#include "server/net/tls/tls_accept.h"

namespace paddock::etcd::port {
namespace {

// Probes must still get through when clients have used up the limit on connections.
constexpr size_t kSpareStatusConnections = 64;

}  // namespace

Server::Server(net::IoThreads& threads, ServerOptions options, EventHandler on_events,
               RemarkHandler on_remark)
    : threads_(threads),
      options_(std::move(options)),
      on_events_(std::move(on_events)),
      on_remark_(std::move(on_remark)),
      memory_(std::make_shared<PortMemory>()) {
  while (listeners_.size() < options_.listeners.size())
    listeners_.push_back(std::make_unique<net::Listener>(threads.loop(), net::PortKind::etcd));
  Limits limits = options_.limits;
  limits.max_json_stream_bytes /= std::max<size_t>(threads.size(), 1);
  if (threads.size() == 0) add_lane(threads.loop(), limits);
  for (size_t i = 0; i < threads.size(); ++i) add_lane(threads.at(i), limits);
}

void Server::add_lane(boost::asio::io_context& io, const Limits& limits) {
  const size_t index = lanes_.size();
  Lane& lane = lanes_.emplace_back();
  if (&io == &threads_.loop()) {
    lane.worker = std::make_shared<CallWorker>(
        io, limits, memory_, [this, index](WorkerReport&& report) { receive(index, report); });
    return;
  }
  lane.reports = std::make_shared<net::Mailbox<WorkerReport>>(
      io, threads_.loop(), [this, index](std::vector<WorkerReport>& reports) {
        for (WorkerReport& report : reports) receive(index, report);
      });
  lane.worker = std::make_shared<CallWorker>(
      io, limits, memory_,
      [reports = lane.reports](WorkerReport&& report) { reports->send(std::move(report)); });
  lane.outputs = std::make_shared<net::Mailbox<etcd::CallOutput>>(
      threads_.loop(), io, [weak = std::weak_ptr(lane.worker)](std::vector<etcd::CallOutput>& outputs) {
        if (const auto worker = weak.lock()) worker->deliver(outputs);
      });
}

Server::~Server() {
  if (tls_) tls_->close();
  for (Lane& lane : lanes_) {
    if (!lane.reports) {
      lane.worker->close();
      continue;
    }
    lane.reports->close();
    boost::asio::io_context& io = lane.worker->io();
    boost::asio::post(io, [worker = std::move(lane.worker)] { worker->close(); });
  }
}

Status Server::listen() {
  if (options_.tls && !tls_) {
    auto contexts = std::make_shared<net::TlsContexts>(threads_.loop(), *options_.tls, on_remark_);
    if (auto loaded = contexts->open(); !loaded) return loaded;
    tls_ = std::move(contexts);
    threads_.start_handshake_threads();
  }
  for (size_t i = 0; i < listeners_.size(); ++i) {
    if (listeners_[i]->is_open()) continue;
    const ListenerOptions& options = options_.listeners[i];
    if (auto opened = open(*listeners_[i], options); !opened)
      return reword_fault(opened.fault(), "{}: {}", options.setting, opened.fault().message);
  }
  return ok_status();
}

Status Server::open(net::Listener& listener, const ListenerOptions& options) {
  const auto on_socket = [this, &options](boost::asio::ip::tcp::socket socket) {
    accept(std::move(socket), options);
  };
  if (options.address.empty()) return listener.open_any(static_cast<uint16_t>(options.port), 0, on_socket);
  constexpr std::chrono::seconds kLookupTimeout{10};
  const auto endpoint = net::resolve_local(options.address, options.port, kLookupTimeout);
  return endpoint ? listener.open(options.address, *endpoint, 0, on_socket) : endpoint.fault();
}

void Server::accept(boost::asio::ip::tcp::socket socket, const ListenerOptions& listener) {
  boost::system::error_code error;
  const auto remote = socket.remote_endpoint(error);
  // A drained server must pass its liveness probe.
  if (error || (draining_ && !listener.is_status_only)) return;
  etcd::Caller caller{net::address_text(remote.address()), remote.port()};
  caller.has_grpc = !listener.is_status_only;
  caller.has_gateway = caller.has_grpc && options_.has_gateway;
  caller.has_tls_listener = listener.transport != ListenerOptions::Transport::plain;
  const size_t spare = listener.is_status_only ? kSpareStatusConnections : 0;
  if (options_.max_connections != 0 && connections_ >= options_.max_connections + spare) {
    return remark(
        fmt::format("rejected a connection from {}: the limit paddock.etcd.maxConnections={} is reached",
                    caller.address, options_.max_connections));
  }
  ++connections_;
  const uint64_t id = ++last_connection_;
  if (listener.is_status_only) status_connections_.insert(id);
  const std::shared_ptr<CallWorker>& worker = lanes_[id % lanes_.size()].worker;
  if (listener.transport == ListenerOptions::Transport::plain) {
    return boost::asio::post(worker->io(), [weak = std::weak_ptr(worker), id, caller = std::move(caller),
                                            stream = net::Stream(std::move(socket)).detach()]() mutable {
      if (const auto target = weak.lock())
        target->adopt(id, net::Stream(target->io(), std::move(stream)), std::move(caller));
    });
  }
  net::HandshakeOptions handshake;
  handshake.timeout = std::chrono::milliseconds(options_.handshake_timeout_ms);
  handshake.accepts_plain = listener.transport == ListenerOptions::Transport::either;
  handshake.protocols = {"h2", "http/1.1"};
  net::accept_tls(threads_, tls_, std::move(socket), std::move(handshake), worker->io(),
                  [weak = std::weak_ptr(worker), id, is_user = options_.has_certificate_users,
                   caller = std::move(caller)](Result<net::AcceptedStream> accepted) mutable {
                    const auto target = weak.lock();
                    if (!target) return;
                    if (accepted) {
                      caller.tls = accepted->stream.tls() != nullptr;
                      caller.subject = std::move(accepted->subject);
                      if (is_user) caller.common_name = std::move(accepted->common_name);
                      return target->adopt(id, std::move(accepted->stream), std::move(caller));
                    }
                    // A TCP health check connects and closes.
                    if (accepted.fault().kind != FaultKind::closed)
                      target->remark(caller, "closed the connection",
                                     "TLS handshake failed: " + accepted.fault().message);
                    target->report_closed(id);
                  });
}

void Server::receive(size_t lane, WorkerReport& report) {
  if (!report.remark.empty()) remark(report.remark);
  for (std::string& address : report.refused) refused_.push_back(std::move(address));
  for (const etcd::CallEvent& event : report.events) {
    if (event.kind != etcd::CallEvent::Kind::disconnected) continue;
    --connections_;
    status_connections_.erase(event.call.connection);
  }
  if (!report.events.empty()) on_events_(report.events);
  lanes_[lane].worker->acknowledge(report.weight);
}

void Server::limit_memory(size_t budget_bytes, int64_t free_bytes, int64_t socket_bytes) {
  // Half, so that requests wait before a fixed limit refuses them.
  memory_->budget_bytes = std::min(budget_bytes, options_.limits.max_incomplete_bytes / 2) / lanes_.size();
  const auto most = static_cast<int64_t>(options_.limits.max_incomplete_bytes / 2 * 3);  // half is granted
  memory_->claimable_bytes = std::min(free_bytes - socket_bytes, most) / static_cast<int64_t>(lanes_.size());
  memory_->free_bytes = free_bytes;
}

void Server::remark(std::string_view text) {
  if (remark_pace_.allows()) on_remark_(text);
}

void Server::send(std::vector<etcd::CallOutput>& outputs) {
  if (outputs.empty()) return;
  if (const Lane& only = lanes_.front(); !only.outputs) {
    only.worker->deliver(outputs);
  } else {
    for (etcd::CallOutput& output : outputs) {
      const Lane& lane = lanes_[output.call.connection % lanes_.size()];
      lane.outputs->push(std::move(output));
    }
    for (const Lane& lane : lanes_) lane.outputs->flush();
  }
  outputs.clear();
}

void Server::set_draining(bool draining) {
  if (std::exchange(draining_, draining) == draining) return;
  for (const Lane& lane : lanes_) {
    boost::asio::post(lane.worker->io(), [weak = std::weak_ptr(lane.worker), draining] {
      if (const auto worker = weak.lock()) worker->set_draining(draining);
    });
  }
}

}  // namespace paddock::etcd::port
