#include "server/http/http_server.h"

#include <algorithm>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <thread>

#include "server/http/http_session.h"
#include "server/net/listener.h"
#include "server/net/remark_pace.h"

namespace paddock::http {
namespace {

// An earlier process may still have the port, or another server that goes some day.
constexpr std::chrono::seconds kPortPause{1};

}  // namespace

struct HttpServer::Impl {
  struct Port {
    std::shared_ptr<const HttpService> service;
    OnOpened on_opened;
    std::unique_ptr<net::Listener> listener;
  };

  ~Impl() { stop(); }
  void stop();
  Status open(Port& port);
  void open_later();
  bool close_idle_session();
  void take_in(boost::asio::ip::tcp::socket socket, const std::shared_ptr<const HttpService>& service);

  std::function<void(std::string_view)> remark;
  HttpTraffic traffic;  // before `io`, whose end is that of the sessions
  boost::asio::io_context io{1};
  net::IoThreads threads{io};  // only handshake threads, and only with TLS
  net::RemarkPace remark_pace;
  boost::asio::steady_timer pause{io};
  std::vector<Port> ports;
  size_t max_connections = kMostConnections;
  std::thread thread;
};

void HttpServer::Impl::stop() {
  {
    const std::lock_guard lock(traffic.door->mutex);
    traffic.door->io = nullptr;
  }
  io.stop();
  if (thread.joinable()) thread.join();
  threads.stop();
  for (const Port& port : ports) {
    if (port.service->tls) port.service->tls->close();
  }
}

Status HttpServer::Impl::open(Port& port) {
  const HttpPort& wanted = port.service->port;
  const auto on_socket = [this, service = port.service](boost::asio::ip::tcp::socket socket) {
    take_in(std::move(socket), service);
  };
  if (wanted.address.empty())
    return port.listener->open_any(static_cast<uint16_t>(wanted.port), -1, on_socket);
  const auto endpoint = net::resolve_local(wanted.address, wanted.port, net::kOwnNamePatience);
  if (!endpoint) return endpoint.fault();
  return port.listener->open(*endpoint, -1, on_socket);
}

void HttpServer::Impl::open_later() {
  const auto is_closed = [](const Port& port) { return !port.listener->is_open(); };
  if (std::none_of(ports.begin(), ports.end(), is_closed)) return;
  pause.expires_after(kPortPause);
  pause.async_wait([this](const boost::system::error_code& stopped) {
    if (stopped) return;
    for (Port& port : ports) {
      if (!port.listener->is_open() && open(port)) port.on_opened(port.listener->port());
    }
    open_later();
  });
}

// Whoever keeps a connection for later gives way to one that asks now.
bool HttpServer::Impl::close_idle_session() {
  const auto idle = std::find_if(traffic.sessions.begin(), traffic.sessions.end(),
                                 [](const HttpSession* session) { return session->is_idle(); });
  if (idle == traffic.sessions.end()) return false;
  (*idle)->close();
  return true;
}

void HttpServer::Impl::take_in(boost::asio::ip::tcp::socket socket,
                               const std::shared_ptr<const HttpService>& service) {
  if (traffic.sessions.size() >= max_connections && !close_idle_session()) return;
  std::make_shared<HttpSession>(std::move(socket), service, traffic)->start();
}

HttpServer::HttpServer(std::function<void(std::string_view)> remark) : impl_(std::make_unique<Impl>()) {
  impl_->remark = std::move(remark);
  impl_->traffic.door->io = &impl_->io;
}

HttpServer::~HttpServer() = default;

void HttpServer::listen(const HttpPort& port, Handler handler, OnOpened on_opened) {
  std::shared_ptr<net::TlsContexts> tls;
  if (port.tls) {
    tls = std::make_shared<net::TlsContexts>(impl_->io, *port.tls, impl_->remark);
    if (auto opened = tls->open(); !opened) return on_opened(opened.fault());
    impl_->threads.start_handshake_threads();
  }
  const auto handshake_failed = [impl = impl_.get()](std::string_view text) {
    if (impl->remark_pace.allows()) impl->remark(text);
  };
  const auto service = std::make_shared<HttpService>(
      HttpService{port, std::move(handler), std::move(tls), impl_->threads, handshake_failed});
  const net::Listener::Shortage shortage{[impl = impl_.get()] { return impl->close_idle_session(); },
                                         nullptr};
  Impl::Port& added = impl_->ports.emplace_back(Impl::Port{
      service, std::move(on_opened), std::make_unique<net::Listener>(impl_->io, port.kind, shortage)});
  const Status opened = impl_->open(added);
  added.on_opened(opened ? Result<uint16_t>(added.listener->port()) : Result<uint16_t>(opened.fault()));
}

void HttpServer::set_max_connections(size_t count) {
  impl_->max_connections = count;
}

void HttpServer::stop() {
  impl_->stop();
}

boost::asio::io_context& HttpServer::context() {
  return impl_->io;
}

void HttpServer::start() {
  impl_->open_later();
  impl_->thread = std::thread([impl = impl_.get()] {
    const auto until_stopped = boost::asio::make_work_guard(impl->io);
    impl->io.run();
  });
}

}  // namespace paddock::http
