#include "tests/peer_sim/election_port.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "protocol/base/check.h"
#include "protocol/jute/reader.h"

namespace paddock::peer_sim {

ElectionPort::ElectionPort(Network& network, MachineId machine, ServerId self, std::string own_address,
                           peer_identity::PeerIdentity& identity, ElectionHost& host)
    : network_(network),
      machine_(machine),
      self_(self),
      own_address_(std::move(own_address)),
      identity_(identity),
      host_(host) {
  network_.listen(machine_, Port::election, [this](Socket& socket) {
    socket.on_message = [this, &socket](const std::string& hello) { greet(socket, hello); };
  });
}

bool ElectionPort::hears(ServerId id, MachineId machine) const {
  const Peer& peer = peers_.at(id);
  return peer.connection != nullptr && peer.is_heard && peer.connection->peer->is_open &&
         peer.connection->peer->machine == machine;
}

// --- Callers

void ElectionPort::greet(Socket& socket, const std::string& hello) {
  size_t consumed = 0;
  const auto decoded = quorum::decode_hello(hello, consumed);
  PADDOCK_CHECK(decoded.ok(), "a malformed hello");
  const auto screened = identity_.screen(decoded->value_or(quorum::ElectionHello{}), false);
  if (!screened) return network_.close(socket);
  const peer_identity::CallId id{++numbers_};
  calls_[id] = {&socket};
  socket.on_message = [this, id](const std::string& body) {
    calls_.at(id).received.push_back(body);
    report_first_message(id);
  };
  socket.on_closed = [this, id] { report_first_message(id); };
  const std::string source = network_.source_of(socket);
  identity_.take_caller({id, *screened, source, source}, host_.now());
  carry_out_decisions();
}

void ElectionPort::report_first_message(peer_identity::CallId id) {
  Call& call = calls_.at(id);
  if (!std::exchange(call.awaits_message, false)) return;
  identity_.take_first_message(id, call.received.empty() ? "" : call.received.front(), host_.now());
  carry_out_decisions();
}

// --- Decisions

void ElectionPort::carry_out_decisions() {
  while (const auto decision = identity_.take_decision())
    std::visit([this](const auto& kind) { carry_out(kind); }, *decision);
  const std::optional<Instant> due = identity_.wake_at();
  if (!due || tick_due_ == due) return;
  tick_due_ = due;
  host_.at(*due, [this] {
    tick_due_.reset();
    identity_.tick(host_.now());
    carry_out_decisions();
  });
}

void ElectionPort::carry_out(const peer_identity::Admit& decision) {
  const ServerId id = decision.server;
  const Call call = calls_.extract(decision.call).mapped();
  Socket& socket = *call.socket;
  socket.on_message = nullptr;
  socket.on_closed = nullptr;
  if (!decision.calls_back) {
    adopt(id, socket);
    for (const std::string& body : call.received) hear(id, socket, body);
    if (!socket.is_open && peers_.at(id).connection == &socket) socket.on_closed();
    return;
  }
  if (decision.reads_request) {
    socket.on_message = [this, id, &socket](const std::string& body) {
      network_.close(socket);
      identity_.take_request(id, *quorum::decode_notification(body), network_.source_of(socket), host_.now());
      carry_out_decisions();
    };
    if (!call.received.empty()) socket.on_message(call.received.front());
  } else {
    network_.close(socket);
  }
  call_back(id);
}

void ElectionPort::carry_out(const peer_identity::Dismiss& decision) {
  Socket& socket = *calls_.extract(decision.call).mapped().socket;
  write_frames(socket, decision.frames);
  network_.close(socket);
}

void ElectionPort::carry_out(const peer_identity::Inform& decision) {
  write_frames(*calls_.at(decision.call).socket, decision.frames);
}

void ElectionPort::carry_out(const peer_identity::ReadFirstMessage& decision) {
  calls_.at(decision.call).awaits_message = true;
}

void ElectionPort::carry_out(const peer_identity::StartProbe& decision) {
  const peer_identity::ProbeId probe = decision.probe;
  probes_.insert(probe);
  const auto fail = [this, probe] { end_probe(probe, make_fault("no answer")); };
  host_.at(host_.now().plus_ms(decision.timeout_ms), fail);
  const auto is_wanted = [this, probe] { return host_.is_running() && probes_.contains(probe); };
  const auto ask = [this, probe, fail](const Network::Dialled& result) {
    if (result.socket == nullptr) return fail();
    result.socket->on_closed = fail;
    result.socket->on_message = [this, probe](const std::string& body) {
      end_probe(probe, quorum::decode_identity(body).value_or(-1));
    };
    network_.send(*result.socket, quorum::encode_hello({self_, std::string(quorum::kProbeAddress)}));
  };
  const std::string& host = decision.pinned.empty() ? peers_.at(decision.server).host : decision.pinned;
  network_.dial(machine_, host, Port::election, nullptr, is_wanted, ask);
}

void ElectionPort::end_probe(peer_identity::ProbeId probe, const Result<int64_t>& found) {
  if (probes_.erase(probe) == 0) return;
  identity_.take_probe_result(probe, found, host_.now());
  carry_out_decisions();
}

void ElectionPort::carry_out(const peer_identity::DialMember& decision) {
  Peer& peer = peers_.at(decision.server);
  if (peer.connection != nullptr) return;
  peer.dial = 0;
  call_back(decision.server);
}

void ElectionPort::carry_out(const peer_identity::Reconnect& decision) {
  const ServerId id = decision.server;
  Peer& peer = peers_.at(id);
  identity_.note_disconnected(id);
  if (peer.connection != nullptr) {
    host_.at(host_.now(), [this, id] {
      if (peers_.at(id).connection == nullptr) report_down(id);
    });
  }
  drop(peer.connection);
  drop(peer.request);
  peer.dial = 0;
  call_back(id);
}

// --- Sending

void ElectionPort::send(ServerId to, const quorum::Notification& message) {
  Peer& peer = peers_.at(to);
  if (peer.connection == nullptr || peer.waiting) peer.waiting = message;
  if (peer.connection == nullptr) return want_connection(to);
  peer.last_sent = message;
  write(*peer.connection, message);
}

void ElectionPort::write(Socket& socket, quorum::Notification message) {
  identity_.add_locations(message, own_address_);
  write_frames(socket, quorum::encode_notification(message));
}

void ElectionPort::write_frames(Socket& socket, std::string_view frames) {
  for (jute::Reader reader(frames); !reader.at_end();) network_.send(socket, reader.read_buffer().str());
}

void ElectionPort::drop(Socket*& socket) {
  if (socket != nullptr) network_.close(*std::exchange(socket, nullptr));
}

// --- Dialing

void ElectionPort::want_connection(ServerId id) {
  const Peer& peer = peers_.at(id);
  if (peer.waiting && peer.connection == nullptr && peer.dial == 0 && peer.rest == 0) dial(id);
}

void ElectionPort::dial(ServerId id) {
  const uint64_t number = peers_.at(id).dial = ++numbers_;
  network_.dial(
      machine_, peers_.at(id).host, Port::election, [this, id] { return identity_.fallback_address(id); },
      [this, id, number] { return host_.is_running() && peers_.at(id).dial == number; },
      [this, id](const Network::Dialled& result) { dialled(id, result); });
}

void ElectionPort::dialled(ServerId id, const Network::Dialled& result) {
  Peer& peer = peers_.at(id);
  Socket* socket = result.socket;
  peer.dial = 0;
  if (peer.connection != nullptr) return drop(socket);
  if (socket == nullptr) {
    identity_.note_disconnected(id);
    rest(id);
    if (result.is_refused) report_down(id);
    return;
  }
  network_.send(*socket, identity_.hello());
  if (id < self_) return adopt(id, *socket);
  drop(peer.request);
  peer.request = socket;
  socket->on_message = [this, id](const std::string& body) {
    if (peers_.at(id).connection == nullptr) take_refusal(id, body);
  };
  if (identity_.identifies_process() && peer.waiting) write(*socket, *peer.waiting);
  rest(id);
}

void ElectionPort::call_back(ServerId id) {
  constexpr int64_t kYoungMs = 1000;
  Peer& peer = peers_.at(id);
  if (peer.dial != 0 || (peer.connection != nullptr && host_.now() < peer.connected_at.plus_ms(kYoungMs)))
    return;
  drop(peer.connection);
  peer.rest = 0;
  peer.rest_ms = 0;
  if (!peer.waiting) peer.waiting = peer.last_sent;
  dial(id);
}

void ElectionPort::rest(ServerId id) {
  Peer& peer = peers_.at(id);
  peer.rest_ms = std::clamp<int64_t>(2 * peer.rest_ms, 100, 3000);
  peer.rest = ++numbers_;
  host_.at(host_.now().plus_ms(peer.rest_ms), [this, id, number = peer.rest] {
    if (peers_.at(id).rest != number) return;
    peers_.at(id).rest = 0;
    want_connection(id);
  });
}

// --- The connection

void ElectionPort::adopt(ServerId id, Socket& socket) {
  Peer& peer = peers_.at(id);
  drop(peer.connection);
  peer.connection = &socket;
  peer.connected_at = host_.now();
  peer.rest = 0;
  peer.is_heard = false;
  socket.on_message = [this, id, &socket](const std::string& body) { hear(id, socket, body); };
  socket.on_closed = [this, id] {
    Peer& lost = peers_.at(id);
    lost.connection = nullptr;
    lost.is_heard ? want_connection(id) : rest(id);
    report_down(id);
  };
  identity_.note_connected(id);
  network_.resolve(machine_, peer.host);
  if (const auto first = peer.waiting ? std::exchange(peer.waiting, {}) : peer.last_sent) send(id, *first);
  host_.on_peer_up(id);
}

void ElectionPort::hear(ServerId id, Socket& socket, const std::string& body) {
  Peer& peer = peers_.at(id);
  if (peer.connection != &socket || take_refusal(id, body)) return;
  peer.is_heard = true;
  peer.waiting.reset();
  peer.rest_ms = 0;
  quorum::Notification message = *quorum::decode_notification(body);
  const bool is_heard = identity_.take_notification(id, message, network_.source_of(socket), host_.now());
  carry_out_decisions();
  if (is_heard) host_.on_notification(id, socket.peer->machine, message);
}

bool ElectionPort::take_refusal(ServerId id, const std::string& body) {
  const auto refusal = quorum::decode_refusal(body);
  if (!refusal) return false;
  Peer& peer = peers_.at(id);
  if (refusal->is_pending()) peer.rest_ms = std::min<int64_t>(peer.rest_ms, 250);
  if (!peer.waiting) peer.waiting = peer.last_sent;
  host_.on_refusal(id, *refusal);
  return true;
}

void ElectionPort::report_down(ServerId id) {
  identity_.note_disconnected(id);
  host_.on_peer_down(id);
}

}  // namespace paddock::peer_sim
