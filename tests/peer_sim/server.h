// Server: one process, with a real engine and a real PeerIdentity, joined as Peers joins them
// (server/main/ensemble/peers.h). Its state is the list of committed transactions. As a leader, it proposes
// one twice a second.
//
// Owner: the world, which keeps it after its end. It then does nothing.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "server/peer_identity/identity.h"
#include "server/zab/engine.h"
#include "tests/peer_sim/election_port.h"
#include "tests/peer_sim/world.h"

namespace paddock::peer_sim {

class Server : private ElectionHost, private peer_identity::LocalServer {
 public:
  Server(World& world, MachineId machine);

  // It leads or follows an established epoch, and its vote counts.
  bool votes() const { return votes_since_.has_value(); }
  std::optional<Instant> votes_since() const { return votes_since_; }
  bool leads() const { return engine_.status().may_propose(); }
  size_t applied() const { return applied_.size(); }
  const ElectionPort& election_port() const { return port_; }
  const peer_identity::PeerIdentity& identity() const { return identity_; }
  void transfer_leadership();

 private:
  // --- ElectionHost
  bool is_running() const override { return world_.machines.at(machine_).server == this; }
  Instant now() const override { return world_.scheduler.now(); }
  void at(Instant when, std::function<void()> action) override;
  void note(const std::string& text) override;
  void on_notification(ServerId from, MachineId machine, const quorum::Notification& message) override;
  void on_peer_up(ServerId peer) override { notify(zab::ElectionLinkUp{peer}); }
  void on_peer_down(ServerId peer) override { notify(zab::ElectionLinkDown{peer}); }
  void on_refusal(ServerId peer, const quorum::Refusal& refusal) override;
  // --- peer_identity::LocalServer
  bool has_data() const override { return engine_.status().last_logged() != Zxid{}; }
  bool leads_without(ServerId member) const override { return engine_.status().leads_without(member); }
  bool is_of_this_cluster(const quorum::Notification& message) const override;
  bool is_of_another_cluster(const quorum::Notification& message) const override;
  bool resolves_to(const std::string& host, const std::string& address) const override {
    return world_.network.last_answer(machine_, host) == address;
  }

  Now clock() const { return {now(), {}}; }
  scenarios::FakeDisk& disk() const { return world_.machines.at(machine_).disk; }
  peer_identity::Role role() const;
  void notify(const zab::NetworkEvent& event);
  void schedule_batch();
  void run_batch();
  void report_role();
  void carry_out(const zab::Ready& ready);
  void carry_out(const zab::PacketOut& message);
  void carry_out(const zab::SnapshotOut& message) { send(message.link, kSnapshotTag, message.piece); }
  void carry_out(const zab::NotificationOut& message) { port_.send(message.to, message.message); }
  void carry_out(const zab::ConnectToLeader& command);
  void carry_out(const zab::CloseLink& command);
  void carry_out(const zab::ListenForLearners& command);
  void carry_out(const zab::ElectionPeers& command);
  void apply(const zab::SequenceItem& item);
  void send(LinkId link, char tag, const Bytes& bytes);
  void open_link(LinkId link, Socket& socket);
  void receive(LinkId link, std::string_view message);
  void write_disk();
  void propose();
  void refresh_names();

  // The first byte of a message on a learner link.
  static constexpr char kPacketTag = 'P';
  static constexpr char kSnapshotTag = 'S';
  static constexpr uint64_t kFirstInboundLink = uint64_t{1} << 63;

  World& world_;
  const MachineId machine_;
  const ServerId id_;
  zab::Engine engine_;
  peer_identity::PeerIdentity identity_;
  ElectionPort port_;
  std::map<LinkId, Socket*> links_;  // null while it is dialed
  uint64_t inbound_links_ = 0;
  scenarios::Records applied_;
  std::string snapshot_;
  std::optional<Instant> votes_since_;
  std::optional<Instant> tick_due_;
  bool is_batch_due_ = false;
  bool is_writing_ = false;
};

}  // namespace paddock::peer_sim
