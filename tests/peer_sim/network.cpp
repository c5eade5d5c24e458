#include "tests/peer_sim/network.h"

#include <fmt/format.h>

#include <utility>

namespace paddock::peer_sim {
namespace {

constexpr int64_t kRetransmitMs = 200;
constexpr int64_t kFallbackDelayMs = 50;

}  // namespace

// --- Machines

void Network::assign_new_address(MachineId machine) {
  hosts_.at(machine).address = fmt::format("10.0.{}.{}", machine + 1, ++addresses_);
}

void Network::end_process(MachineId machine, bool is_silent) {
  hosts_.at(machine).ports = {};
  for (Socket& socket : sockets_) {
    if (socket.machine != machine) continue;
    if (!is_silent) {
      close(socket);
      continue;
    }
    socket.is_open = false;
    socket.unsent.clear();
  }
}

void Network::set_cut(MachineId one, MachineId other, bool is_cut) {
  hosts_.at(one).is_cut.at(other) = hosts_.at(other).is_cut.at(one) = is_cut;
}

std::optional<MachineId> Network::reach(MachineId from, const std::string& address) const {
  for (MachineId to = 0; to < kMachines; ++to) {
    const Host& host = hosts_.at(to);
    if (host.is_powered && !host.is_cut.at(from) && host.address == address) return to;
  }
  return std::nullopt;
}

// --- DNS

std::string Network::resolve(MachineId machine, const std::string& host) {
  const auto record = records_.find(host);
  if (record == records_.end()) return host;
  Answer& answer = hosts_.at(machine).cache[host];
  if (answer.address.empty() || (!are_caches_frozen_ && scheduler_.now() >= answer.expires))
    answer = {record->second, scheduler_.now().plus_ms(options_.dns_ttl_ms)};
  return answer.address;
}

std::string Network::last_answer(MachineId machine, const std::string& host) const {
  const auto& cache = hosts_.at(machine).cache;
  const auto found = cache.find(host);
  return found == cache.end() ? "" : found->second.address;
}

// --- TCP

void Network::after_latency(sim::Scheduler::Action action) {
  const uint64_t us = 50 + random_.below(static_cast<uint64_t>(options_.max_latency_us));
  scheduler_.after_ns(static_cast<int64_t>(us) * 1000, std::move(action));
}

void Network::listen(MachineId machine, Port port, std::function<void(Socket&)> on_accept) {
  hosts_.at(machine).ports.at(static_cast<size_t>(port)) = std::move(on_accept);
}

void Network::dial(MachineId from, const std::string& host, Port port, Fallback fallback,
                   std::function<bool()> is_wanted, std::function<void(const Dialled&)> done) {
  Attempt attempt{from,
                  resolve(from, host),
                  port,
                  std::move(fallback),
                  std::move(is_wanted),
                  std::move(done),
                  scheduler_.now()};
  after_latency([this, attempt = std::move(attempt)]() mutable { try_addresses(std::move(attempt)); });
}

void Network::try_addresses(Attempt attempt) {
  if (!attempt.is_wanted()) return;
  const auto port = static_cast<size_t>(attempt.port);
  const int64_t waited_ms = scheduler_.now().ms() - attempt.began.ms();
  std::optional<MachineId> to = reach(attempt.from, attempt.address);
  const bool tries_fallback = to ? !hosts_.at(*to).ports.at(port) : waited_ms >= kFallbackDelayMs;
  if (const std::string fallback = tries_fallback && attempt.fallback ? attempt.fallback() : "";
      !fallback.empty())
    to = reach(attempt.from, fallback);
  if (!to) {
    if (waited_ms >= kConnectTimeoutMs) return attempt.done({});
    const Instant next =
        scheduler_.now().plus_ms(waited_ms < kRetransmitMs ? kFallbackDelayMs : kRetransmitMs);
    return scheduler_.at(
        next, [this, attempt = std::move(attempt)]() mutable { try_addresses(std::move(attempt)); });
  }
  const auto on_accept = hosts_.at(*to).ports.at(port);
  if (!on_accept) return attempt.done({nullptr, true});
  Socket& own = sockets_.emplace_back(Socket{attempt.from, address_of(attempt.from), attempt.port});
  Socket& accepted = sockets_.emplace_back(Socket{*to, address_of(*to), attempt.port, &own});
  own.peer = &accepted;
  on_accept(accepted);
  attempt.done({&own});
}

void Network::send(Socket& socket, std::string message) {
  if (!socket.is_open) return;
  socket.unsent.push_back(std::move(message));
  if (socket.sending_since) return;
  socket.sending_since = scheduler_.now();
  after_latency([this, &socket] { deliver(socket); });
}

void Network::close(Socket& socket) {
  send(socket, {});
  socket.is_open = false;
}

void Network::deliver(Socket& socket) {
  Socket& peer = *socket.peer;
  const bool is_learner_link = socket.port == Port::quorum;
  const bool is_reached =
      reach(socket.machine, peer.address) && !(is_learner_link && hosts_.at(socket.machine).is_stalled);
  // Only election connections have a short TCP_USER_TIMEOUT.
  const int64_t timeout_ms = is_learner_link ? 30'000 : kConnectTimeoutMs;
  const Instant gives_up = socket.sending_since.value_or(Instant{}).plus_ms(timeout_ms);
  if (!is_reached && !socket.unsent.empty() && scheduler_.now() < gives_up)
    return scheduler_.at(scheduler_.now().plus_ms(kRetransmitMs), [this, &socket] { deliver(socket); });
  socket.sending_since.reset();
  for (const std::string& message : std::exchange(socket.unsent, {})) {
    if (!is_reached || !peer.is_open) return reset(socket);
    if (message.empty()) return reset(peer);
    // The receiver may replace its handler.
    if (const auto handler = peer.on_message) handler(message);
  }
}

void Network::reset(Socket& socket) {
  if (!std::exchange(socket.is_open, false)) return;
  if (const auto handler = socket.on_closed) handler();
}

std::string Network::source_of(const Socket& socket) const {
  return options_.has_nat ? "10.255.0.1" : socket.peer->address;
}

}  // namespace paddock::peer_sim
