#include "server/net/clients/client_listeners.h"

#include <chrono>
#include <utility>

#include "protocol/base/check.h"

namespace paddock::net {

Status ClientListeners::open() {
  if (auto opened = open_plain(); !opened) return opened;
  return open(secure_, "secureClientPortAddress", options_.secure_address, options_.secure_port,
              Connection::Language::tls);
}

Status ClientListeners::open_plain() {
  using Language = Connection::Language;
  return open(plain_, "clientPortAddress", options_.address, options_.port,
              options_.unified ? Language::either : Language::plain);
}

Status ClientListeners::open(Listener& listener, const char* setting, const std::string& address,
                             int32_t port, Connection::Language language) {
  // The server cannot start without this address, so it waits for a slow name server.
  constexpr auto kLookupTimeout = std::chrono::seconds(30);
  if (port < 0) return ok_status();
  PADDOCK_CHECK(language == Connection::Language::plain || options_.tls, "port {} needs TLS options", port);
  const auto on_socket = [this, language](boost::asio::ip::tcp::socket socket) {
    on_socket_(std::move(socket), language);
  };
  if (address.empty()) return listener.open_any(static_cast<uint16_t>(port), options_.backlog, on_socket);
  const auto endpoint = resolve_local(address, port, kLookupTimeout);
  if (!endpoint) return make_fault("{} {}", setting, endpoint.fault().message);
  return listener.open(*endpoint, options_.backlog, on_socket);
}

Status ClientListeners::move(const std::string& address, int32_t port) {
  const std::string old_address = std::exchange(options_.address, address);
  const int32_t old_port = std::exchange(options_.port, port);
  plain_.close();  // the new address may have the same port
  Status moved = open_plain();
  if (moved) return moved;
  options_.address = old_address;
  options_.port = old_port;
  if (auto back = open_plain(); !back)
    return make_fault("{}; nor {}", moved.fault().message, back.fault().message);
  return moved;
}

void ClientListeners::close() {
  plain_.close();
  secure_.close();
}

}  // namespace paddock::net
