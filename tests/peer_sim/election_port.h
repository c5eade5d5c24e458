// ElectionPort: stands in for net::ElectionMesh and net::ElectionPeer on the simulated network. It follows
// their rules for dialing, and exchanges their real bytes. Every decision about identity is PeerIdentity's.
//
// Owner: one server process.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "protocol/quorum/address_check.h"
#include "server/peer_identity/identity.h"
#include "tests/peer_sim/network.h"

namespace paddock::peer_sim {

// The process that owns the port.
class ElectionHost {
 public:
  virtual ~ElectionHost() = default;
  virtual bool is_running() const = 0;
  virtual Instant now() const = 0;
  // Unless the process has ended by then.
  virtual void at(Instant when, std::function<void()> action) = 0;
  virtual void note(const std::string& text) = 0;
  virtual void on_notification(ServerId from, MachineId machine, const quorum::Notification& message) = 0;
  virtual void on_peer_up(ServerId peer) = 0;
  virtual void on_peer_down(ServerId peer) = 0;
  virtual void on_refusal(ServerId peer, const quorum::Refusal& refusal) = 0;
};

class ElectionPort {
 public:
  // `own_address` is empty if the server listens on all its addresses.
  ElectionPort(Network& network, MachineId machine, ServerId self, std::string own_address,
               peer_identity::PeerIdentity& identity, ElectionHost& host);

  void set_peer(ServerId id, const std::string& host) { peers_[id].host = host; }
  void send(ServerId to, const quorum::Notification& message);
  void carry_out_decisions();
  // Whether that machine has sent a notification on the connection that it has now.
  bool hears(ServerId id, MachineId machine) const;

 private:
  struct Peer {
    std::string host;
    Socket* connection = nullptr;
    Socket* request = nullptr;
    Instant connected_at;
    uint64_t dial = 0;  // the number of the attempt in flight
    uint64_t rest = 0;  // the number of the pause that it waits for
    int64_t rest_ms = 0;
    bool is_heard = false;
    std::optional<quorum::Notification> waiting;
    std::optional<quorum::Notification> last_sent;
  };
  struct Call {
    Socket* socket = nullptr;
    std::vector<std::string> received{};
    bool awaits_message = false;
  };

  void greet(Socket& socket, const std::string& hello);
  void report_first_message(peer_identity::CallId id);
  void carry_out(const peer_identity::Admit& decision);
  void carry_out(const peer_identity::Dismiss& decision);
  void carry_out(const peer_identity::Inform& decision);
  void carry_out(const peer_identity::ReadFirstMessage& decision);
  void carry_out(const peer_identity::StartProbe& decision);
  void carry_out(const peer_identity::CancelProbe& decision) { probes_.erase(decision.probe); }
  void carry_out(const peer_identity::DialMember& decision);
  void carry_out(const peer_identity::Reconnect& decision);
  void carry_out(const peer_identity::Remark& decision) { host_.note(decision.text); }
  void end_probe(peer_identity::ProbeId probe, const Result<int64_t>& found);

  void write(Socket& socket, quorum::Notification message);
  void write_frames(Socket& socket, std::string_view frames);
  void drop(Socket*& socket);
  void want_connection(ServerId id);
  void dial(ServerId id);
  void dialled(ServerId id, const Network::Dialled& result);
  void call_back(ServerId id);
  void rest(ServerId id);
  void adopt(ServerId id, Socket& socket);
  void hear(ServerId id, Socket& socket, const std::string& body);
  bool take_refusal(ServerId id, const std::string& body);
  void report_down(ServerId id);

  Network& network_;
  const MachineId machine_;
  const ServerId self_;
  const std::string own_address_;
  peer_identity::PeerIdentity& identity_;
  ElectionHost& host_;
  std::map<ServerId, Peer> peers_;
  std::map<peer_identity::CallId, Call> calls_;
  std::set<peer_identity::ProbeId> probes_;
  std::optional<Instant> tick_due_;
  uint64_t numbers_ = 0;
};

}  // namespace paddock::peer_sim
