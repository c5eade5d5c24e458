#include "server/net/peers/election_listeners.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "server/net/address_watch.h"
#include "server/net/port_reservation.h"

namespace paddock::net {

using boost::asio::ip::tcp;
using boost::system::error_code;

ElectionListeners::ElectionListeners(boost::asio::io_context& io, OnSocket on_socket, OnRemark on_remark)
    : io_(io),
      on_socket_(std::move(on_socket)),
      on_remark_(std::move(on_remark)),
      resolver_(io.get_executor()) {}

Status ElectionListeners::open(const ElectionMeshOptions& options) {
  // Several own addresses can lead to one listener.
  const auto add = [this](const PeerAddress& address, Use use) {
    const auto is_same = [&](const Entry& entry) {
      return entry.address.host == address.host && entry.address.port == address.port;
    };
    if (std::ranges::none_of(entries_, is_same)) entries_.emplace_back(io_, address, use);
  };
  for (PeerAddress own : options.own) {
    if (!options.listen_host.empty()) own.host = options.listen_host;
    if (options.listen_on_all) own.host = "0.0.0.0";
    if (own.shared_port != 0) {
      const int32_t port = options.listen_port != 0 ? options.listen_port : own.shared_port;
      add({own.host, port}, Use::shared);
    }
    add(own, own.shared_port != 0 ? Use::fallback : Use::election);
  }
  for (Entry& entry : entries_) {
    if (auto opened = open_entry(entry); !opened) return opened;
  }
  return ok_status();
}

tcp::endpoint ElectionListeners::endpoint() const {
  for (const Entry& entry : entries_) {
    if (entry.use != Use::fallback && entry.listener.is_open()) return entry.listener.endpoint();
  }
  return {};
}

Status ElectionListeners::open_entry(Entry& entry) {
  const auto endpoint = resolve_local(entry.address.host, entry.address.port, kOwnNamePatience);
  if (!endpoint) {
    if (entry.use != Use::fallback) on_remark_("own election address: " + endpoint.fault().message);
    listen_when_resolved(entry);
    return ok_status();
  }
  Status listening = listen(entry, *endpoint);
  if (listening || (entry.use != Use::fallback && !is_foreign_address(listening.fault()))) return listening;
  note_failure(entry, listening.fault());
  return ok_status();
}

Status ElectionListeners::listen(Entry& entry, const tcp::endpoint& endpoint) {
  const bool is_shared = entry.use == Use::shared;
  const auto on_socket = [this, is_shared](tcp::socket socket) { on_socket_(std::move(socket), is_shared); };
  const Status opened = entry.listener.open(entry.address.host, endpoint, 0, on_socket);
  if (opened) return ok_status();
  return reword_fault(opened.fault(), "{} port: {}", is_shared ? "quorum" : "election",
                      opened.fault().message);
}

void ElectionListeners::note_failure(Entry& entry, const Fault& fault) {
  // Another program has that port, and must get it back when it restarts.
  if (entry.use == Use::fallback && !is_foreign_address(fault))
    return on_remark_(fault.message + "; only members without paddock.sharedPeerPort need this port");
  if (reported_.insert(fault.message).second) on_remark_(fault.message);
  retry_later(entry);
}

void ElectionListeners::retry_later(Entry& entry) {
  entry.retry.expires_after(std::chrono::seconds(1));
  entry.retry.async_wait([weak = weak_from_this(), &entry](const error_code& stopped) {
    if (const auto self = weak.lock(); self && !stopped) self->listen_when_resolved(entry);
  });
}

void ElectionListeners::listen_when_resolved(Entry& entry) {
  resolver_.resolve(entry.address.host, static_cast<uint16_t>(entry.address.port),
                    [weak = weak_from_this(), &entry](const error_code& error, const auto& found) {
                      const auto self = weak.lock();
                      if (!self) return;
                      if (error) return self->retry_later(entry);
                      remember_own_addresses(entry.address.host, found);
                      const Status listening = self->listen(entry, prefer_local(found));
                      if (!listening) self->note_failure(entry, listening.fault());
                    });
}

}  // namespace paddock::net
