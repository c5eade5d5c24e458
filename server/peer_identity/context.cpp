#include "server/peer_identity/context.h"

#include <arpa/inet.h>
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <limits>

#include "protocol/base/host_port.h"
#include "protocol/quorum/shared_port.h"

namespace paddock::peer_identity {

bool Context::is_located(ServerId server) const {
  const auto found = members.find(server);
  return !options.verifies_addresses && found != members.end() && is_named(found->second);
}

std::string Context::configured_address(ServerId server) const {
  const Address& first = members.at(server).front();
  return join_host_port(first.host, first.shared_port != 0 ? first.shared_port : first.port);
}

void Context::admit(const Caller& caller) {
  // An observer without an id sends this one, and gets one that nobody has.
  constexpr ServerId kAnonymous{std::numeric_limits<int64_t>::max()};
  const ServerId id =
      caller.hello.server == kAnonymous ? ServerId{next_anonymous_id_--} : caller.hello.server;
  if (id == options.self) {
    remark_at_limited_rate(
        fmt::format("another server also claims to be server {}; check myid on both", id.value));
    return decide(Dismiss{caller.call, {}});
  }
  const int32_t shared_port = quorum::shared_port_in(caller.hello.address);
  auto address = members.contains(id) ? std::nullopt : address_in(caller.hello.address);
  if (address) address->shared_port = shared_port;
  decide(Admit{caller.call, id, id < options.self, is_located(id), shared_port != 0, std::move(address)});
}

ProbeId Context::start_probe(ServerId server, std::string pinned) {
  constexpr int64_t kAnswerMs = 2000;
  const ProbeId probe{++probes_};
  decide(StartProbe{probe, server, std::move(pinned), options.connect_timeout_ms + kAnswerMs});
  return probe;
}

bool Context::remark_at_limited_rate(std::string text) {
  if (remarked_at_ && now < remarked_at_->plus_ms(1000)) return false;
  remarked_at_ = now;
  decide(Remark{std::move(text)});
  return true;
}

std::optional<Decision> Context::take_decision() {
  if (decisions_.empty()) return std::nullopt;
  Decision next = std::move(decisions_.front());
  decisions_.pop_front();
  return next;
}

std::optional<std::string> numeric_address(const std::string& text) {
  // The text can come from a peer, and the zone of an IPv6 address reaches the log.
  const auto is_printable = [](char byte) { return byte > ' ' && byte <= '~'; };
  if (text.size() > size_t{2} * INET6_ADDRSTRLEN || !std::ranges::all_of(text, is_printable))
    return std::nullopt;
  const int family = text.find(':') == std::string::npos ? AF_INET : AF_INET6;
  const size_t zone = family == AF_INET6 ? std::min(text.find('%'), text.size()) : text.size();
  in6_addr bytes{};
  std::array<char, INET6_ADDRSTRLEN> canonical{};
  if (::inet_pton(family, text.substr(0, zone).c_str(), &bytes) != 1) return std::nullopt;
  ::inet_ntop(family, &bytes, canonical.data(), canonical.size());
  return canonical.data() + text.substr(zone);
}

bool is_unspecified(const std::string& text) {
  const auto address = numeric_address(text);
  return address && is_wildcard_host(address->substr(0, address->find('%')));
}

bool is_named(const Addresses& addresses) {
  return !addresses.empty() && !numeric_address(addresses.front().host);
}

std::optional<Address> address_in(std::string_view hello_address) {
  const auto parts = split_host_port(hello_address.substr(0, hello_address.find('|')), HostEnd::last_colon);
  if (!parts || parts->host.empty()) return std::nullopt;
  Address address{std::string(parts->host), parse_port_number(parts->port.value_or("")).value_or(0)};
  if (address.port == 0 || is_unspecified(address.host)) return std::nullopt;
  return address;
}

bool is_among(const std::optional<Address>& address, const Addresses& configured) {
  return address && std::ranges::any_of(configured, [&](const Address& each) {
           return each.host == address->host && each.port == address->port;
         });
}

}  // namespace paddock::peer_identity
