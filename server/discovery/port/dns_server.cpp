#include "server/discovery/port/dns_server.h"

#include <pthread.h>

#include <array>
#include <atomic>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/write.hpp>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <random>
#include <thread>
#include <utility>

#include "server/discovery/dns/zone.h"
#include "server/discovery/port/udp_responder.h"
#include "server/net/address_watch.h"
#include "server/net/listener.h"
#include "server/system/clock.h"

namespace paddock::discovery {

struct DnsServer::Impl {
  explicit Impl(const DiscoveryOptions& wanted)
      : options(wanted), zone(wanted.domain, wanted.datacenter, std::random_device()()) {}

  std::string_view answer(std::string_view query, bool is_tcp) {
    if (options.max_stale_ms > 0)
      zone.set_expired(!current_at || now().monotonic >= current_at->plus_ms(options.max_stale_ms));
    const catalog::Zone::Answer answer = zone.answer(query, is_tcp);
    queries.fetch_add(1, std::memory_order_relaxed);
    if (answer.is_truncated) truncated.fetch_add(1, std::memory_order_relaxed);
    return answer.bytes;
  }
  UdpResponder make_udp_responder() {
    return {io, catalog::kMaxDnsQueryBytes, [this](std::string_view query) { return answer(query, false); }};
  }
  Status open_udp(const boost::asio::ip::udp::endpoint& endpoint);
  Result<std::shared_ptr<void>> open_further_udp(const boost::asio::ip::udp::endpoint& endpoint);
  bool close_longest_silent();
  void accept(boost::asio::ip::tcp::socket socket);

  const DiscoveryOptions options;
  catalog::Zone zone;
  std::optional<Instant> current_at;
  std::atomic<uint64_t> queries = 0;
  std::atomic<uint64_t> truncated = 0;
  std::list<TcpConnection*> connections;  // the longest silent first; before `io`, which destroys them
  boost::asio::io_context io{1};
  // Like the listener, UDP stays open on the previous address.
  std::array<UdpResponder, 2> udp{make_udp_responder(), make_udp_responder()};
  size_t spare_udp = 0;
  std::map<boost::asio::ip::address, UdpResponder> further_udp;  // a closed one may have a pending handler
  std::shared_ptr<net::AddressWatch> udp_watch;
  net::Listener listener{io, net::PortKind::discovery, {[this] { return close_longest_silent(); }, nullptr}};
  std::thread thread;
};

// Owner: its pending operation.
class DnsServer::TcpConnection : public std::enable_shared_from_this<TcpConnection> {
 public:
  TcpConnection(boost::asio::ip::tcp::socket socket, Impl& server)
      : socket_(std::move(socket)),
        timer_(socket_.get_executor()),
        server_(server),
        place_(server.connections.insert(server.connections.end(), this)) {
    boost::system::error_code ignored;
    socket_.set_option(boost::asio::ip::tcp::no_delay(true), ignored);
  }
  ~TcpConnection() { server_.connections.erase(place_); }
  TcpConnection(const TcpConnection&) = delete;
  TcpConnection& operator=(const TcpConnection&) = delete;

  void read_query() {
    mark_active();
    timer_.expires_after(kTcpTimeout);
    timer_.async_wait([weak = weak_from_this()](const boost::system::error_code& stopped) {
      if (const auto self = weak.lock(); self && !stopped) self->close();
    });
    read(2, &TcpConnection::take_length);
  }

  void close() {
    mark_active();  // so that it is not chosen again before its handler has run
    boost::system::error_code ignored;
    socket_.close(ignored);
  }

 private:
  using Step = void (TcpConnection::*)();

  void mark_active() { server_.connections.splice(server_.connections.end(), server_.connections, place_); }

  auto then(Step step) {
    return [self = shared_from_this(), step](const boost::system::error_code& error, size_t) {
      if (!error) (self.get()->*step)();
    };
  }

  void read(size_t size, Step step) {
    bytes_.resize(size);
    boost::asio::async_read(socket_, boost::asio::buffer(bytes_), then(step));
  }

  void take_length() {
    const size_t length = static_cast<unsigned char>(bytes_[0]) << 8 | static_cast<unsigned char>(bytes_[1]);
    if (length <= catalog::kMaxDnsQueryBytes) read(length, &TcpConnection::take_query);
  }

  void take_query() {
    const std::string_view response = server_.answer(bytes_, true);
    if (response.empty()) return;
    bytes_ = {static_cast<char>(response.size() >> 8), static_cast<char>(response.size() & 0xff)};
    bytes_ += response;
    boost::asio::async_write(socket_, boost::asio::buffer(bytes_), then(&TcpConnection::read_query));
  }

  boost::asio::ip::tcp::socket socket_;
  boost::asio::steady_timer timer_;
  Impl& server_;
  const std::list<TcpConnection*>::iterator place_;
  std::string bytes_;
};

Status DnsServer::Impl::open_udp(const boost::asio::ip::udp::endpoint& endpoint) {
  Status opened = udp[spare_udp].open(endpoint);
  if (opened) spare_udp = 1 - spare_udp;
  return opened;
}

Result<std::shared_ptr<void>> DnsServer::Impl::open_further_udp(
    const boost::asio::ip::udp::endpoint& endpoint) {
  UdpResponder& responder = further_udp.try_emplace(endpoint.address(), make_udp_responder()).first->second;
  if (const Status opened = responder.open(endpoint); !opened) return opened.fault();
  return std::shared_ptr<void>(&responder, [](UdpResponder* each) { each->close(); });
}

bool DnsServer::Impl::close_longest_silent() {
  if (connections.empty()) return false;
  connections.front()->close();
  return true;
}

void DnsServer::Impl::accept(boost::asio::ip::tcp::socket socket) {
  if (connections.size() >= kMaxTcpConnections) close_longest_silent();
  std::make_shared<TcpConnection>(std::move(socket), *this)->read_query();
}

DnsServer::DnsServer(const DiscoveryOptions& options) : impl_(std::make_unique<Impl>(options)) {}

DnsServer::~DnsServer() {
  impl_->io.stop();
  if (impl_->thread.joinable()) impl_->thread.join();
}

Status DnsServer::listen() {
  const DiscoveryOptions& options = impl_->options;
  const auto endpoint = net::resolve_local(options.address.empty() ? "0.0.0.0" : options.address,
                                           options.dns_port, net::kOwnNamePatience);
  if (!endpoint) return endpoint.fault();
  const auto accept = [impl = impl_.get()](boost::asio::ip::tcp::socket socket) {
    impl->accept(std::move(socket));
  };
  if (Status opened = impl_->listener.open(options.address, *endpoint, -1, accept); !opened) return opened;
  const auto open_udp = [impl = impl_.get(), port = endpoint->port()](const auto& address) {
    return impl->open_udp({address, port});
  };
  if (Status opened = open_udp(endpoint->address()); !opened) return opened;
  const auto open_further = [impl = impl_.get(), port = endpoint->port()](const auto& address) {
    return impl->open_further_udp({address, port});
  };
  impl_->udp_watch =
      net::AddressWatch::start(impl_->io, options.address, endpoint->address(), open_udp, open_further);
  return ok_status();
}

void DnsServer::start() {
  impl_->thread = std::thread([impl = impl_.get()] {
    ::pthread_setname_np(::pthread_self(), "paddock-dns");
    const auto until_stopped = boost::asio::make_work_guard(impl->io);
    impl->io.run();
  });
}

void DnsServer::update(std::vector<catalog::ServiceChange> changes) {
  boost::asio::post(impl_->io,
                    [impl = impl_.get(), changes = std::move(changes)] { impl->zone.update(changes); });
}

void DnsServer::set_servers(std::vector<catalog::ServerAddress> servers) {
  boost::asio::post(impl_->io,
                    [impl = impl_.get(), servers = std::move(servers)] { impl->zone.set_servers(servers); });
}

void DnsServer::set_current_at(Instant time) {
  boost::asio::post(impl_->io, [impl = impl_.get(), time] { impl->current_at = time; });
}

uint64_t DnsServer::queries() const {
  return impl_->queries.load(std::memory_order_relaxed);
}

uint64_t DnsServer::truncated_responses() const {
  return impl_->truncated.load(std::memory_order_relaxed);
}

}  // namespace paddock::discovery
