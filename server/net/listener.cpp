#include "server/net/listener.h"

#include <fcntl.h>
#include <unistd.h>

#include <boost/asio/ip/v6_only.hpp>
#include <boost/asio/steady_timer.hpp>
#include <cerrno>
#include <chrono>
#include <utility>

#include "protocol/errands/resolver.h"
#include "server/net/address_watch.h"
#include "server/net/peer_text.h"
#include "server/net/port_reservation.h"

namespace paddock::net {
namespace {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;

constexpr auto kAcceptPause = std::chrono::milliseconds(100);

bool out_of_descriptors(const error_code& error) {
  return error == asio::error::no_descriptors || error == asio::error::no_buffer_space ||
         error == asio::error::no_memory || error.value() == ENFILE;
}

// Gives the socket the lowest free descriptor. It is closed if that fails.
void renumber(tcp::socket& socket) {
  error_code error;
  const tcp protocol = socket.local_endpoint(error).protocol();
  const int before = socket.release(error);
  const int after = ::fcntl(before, F_DUPFD_CLOEXEC, 0);
  ::close(before);
  if (after < 0) return;
  socket.assign(protocol, after, error);
  if (error) ::close(after);
}

}  // namespace

struct Listener::State : std::enable_shared_from_this<State> {
  State(asio::io_context& io, PortKind port_kind, Shortage on_shortage)
      : acceptor(io), pause(io), kind(port_kind), shortage(std::move(on_shortage)) {}

  Status open(const tcp::endpoint& endpoint, int backlog);
  void accept();
  bool fits_budget(tcp::socket& socket) const;
  void note_refusal() const;
  void accept_later();
  void close();

  tcp::acceptor acceptor;
  asio::steady_timer pause;
  const PortKind kind;
  const Shortage shortage;
  OnSocket on_socket;
  bool is_listening = false;
};

Status Listener::State::open(const tcp::endpoint& endpoint, int backlog) {
  error_code error;
  const auto step = [&](auto&& call) {
    if (!error) call();
  };
  step([&] { acceptor.open(endpoint.protocol(), error); });
  step([&] { acceptor.set_option(tcp::acceptor::reuse_address(true), error); });
  if (endpoint.address().is_v6()) step([&] { acceptor.set_option(asio::ip::v6_only(false), error); });
  step([&] { acceptor.bind(endpoint, error); });
  step([&] { acceptor.listen(backlog > 0 ? backlog : asio::socket_base::max_listen_connections, error); });
  if (!error) {
    note_listener_opened(kind);
    is_listening = true;
    return ok_status();
  }
  close();
  return listen_fault(endpoint, error);
}

void Listener::State::accept() {
  acceptor.async_accept([self = shared_from_this()](const error_code& error, tcp::socket socket) {
    if (!self->acceptor.is_open()) return;
    if (out_of_descriptors(error)) return self->accept_later();
    if (!error) self->fits_budget(socket) ? self->on_socket(std::move(socket)) : self->note_refusal();
    if (self->acceptor.is_open()) self->accept();
  });
}

bool Listener::State::fits_budget(tcp::socket& socket) const {
  const int64_t ceiling = DescriptorBudget::of_process().ceiling(kind);
  if (socket.native_handle() >= ceiling && shortage.make_room && shortage.make_room()) renumber(socket);
  return socket.is_open() && socket.native_handle() < ceiling;
}

void Listener::State::note_refusal() const {
  count_descriptor_refusal(kind);
  if (shortage.refused) shortage.refused();
}

void Listener::State::accept_later() {
  note_refusal();
  pause.expires_after(kAcceptPause);
  pause.async_wait([self = shared_from_this()](const error_code& stopped) {
    if (!stopped && self->acceptor.is_open()) self->accept();
  });
}

void Listener::State::close() {
  if (std::exchange(is_listening, false)) note_listener_closed(kind);
  error_code ignored;
  acceptor.close(ignored);
  pause.cancel();
}

Listener::Listener(asio::io_context& io, PortKind kind, Shortage shortage)
    : io_(io), state_(std::make_shared<State>(io, kind, std::move(shortage))) {}

Listener::~Listener() {
  close();
}

Status Listener::open(const std::string& host, const tcp::endpoint& endpoint, int backlog,
                      OnSocket on_socket) {
  if (endpoint.address().is_unspecified()) return open_any(endpoint.port(), backlog, on_socket);
  if (auto opened = open_exactly(endpoint, backlog, std::move(on_socket)); !opened) return opened;
  watch_ = AddressWatch::start(io_, host, endpoint.address(),
                               [this, backlog](const auto& address) { return rebind(address, backlog); },
                               [this, backlog](const auto& address) { return bind_further(address, backlog); });
  return ok_status();
}

Status Listener::rebind(const asio::ip::address& address, int backlog) {
  const tcp::endpoint wanted(address, port());
  error_code ignored;
  if (!previous_ || previous_->acceptor.local_endpoint(ignored) != wanted) {
    auto next = std::make_shared<State>(io_, state_->kind, state_->shortage);
    if (auto opened = next->open(wanted, backlog); !opened) return opened;
    next->on_socket = state_->on_socket;
    next->accept();
    if (previous_) previous_->close();
    previous_ = std::move(next);
  }
  std::swap(state_, previous_);
  return ok_status();
}

Result<std::shared_ptr<void>> Listener::bind_further(const asio::ip::address& address, int backlog) {
  const auto further = std::make_shared<State>(io_, state_->kind, state_->shortage);
  if (auto opened = further->open({address, port()}, backlog); !opened) return opened.fault();
  further->on_socket = state_->on_socket;
  further->accept();
  return std::shared_ptr<void>(further.get(), [further](State*) { further->close(); });
}

Status Listener::open_exactly(const tcp::endpoint& endpoint, int backlog, OnSocket on_socket) {
  close();
  if (auto opened = state_->open(endpoint, backlog); !opened) return opened;
  state_->on_socket = std::move(on_socket);
  state_->accept();
  return ok_status();
}

Status Listener::open_any(uint16_t port, int backlog, const OnSocket& on_socket) {
  const tcp::endpoint both(tcp::v6(), port);
  const tcp::endpoint narrow(tcp::v4(), port);
  if (open_exactly(both, backlog, on_socket)) return ok_status();
  if (auto opened = open_exactly(narrow, backlog, on_socket); !opened) return opened;
  // An earlier process may have let go of the port between the two.
  if (open_exactly(both, backlog, on_socket)) return ok_status();
  return open_exactly(narrow, backlog, on_socket);
}

// What was pending belongs to the old state, and must not meet an acceptor that was opened again.
void Listener::close() {
  if (!state_->acceptor.is_open()) return;
  watch_.reset();
  if (const auto previous = std::exchange(previous_, nullptr)) previous->close();
  state_->close();
  state_ = std::make_shared<State>(io_, state_->kind, state_->shortage);
}

bool Listener::is_open() const {
  return state_->acceptor.is_open();
}

uint16_t Listener::port() const {
  return endpoint().port();
}

tcp::endpoint Listener::endpoint() const {
  error_code error;
  return state_->acceptor.local_endpoint(error);
}

Result<tcp::endpoint> resolve_local(const std::string& host, int32_t port,
                                    std::chrono::milliseconds patience) {
  error_code error;
  const auto found = errands::resolve_within(patience, host, static_cast<uint16_t>(port), error);
  if (error) return make_fault("{} cannot be resolved: {}", host, error.message());
  remember_own_addresses(host, found);
  return prefer_local(found);
}

}  // namespace paddock::net
