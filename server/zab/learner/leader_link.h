// LeaderLink: a learner's connection to its leader or observer master. It chooses the address, retries until
// the port is open, and records failures for the back-off (link_failures.h).
//
// Owner: Learning. Once the link has been up, it is not opened again: its end is the end of the role.
#pragma once

#include <string>

#include "server/zab/context.h"
#include "server/zab/learner/observer_master_selector.h"
#include "server/zab/link_failures.h"
#include "server/zab/outgoing.h"
#include "server/zab/transitions.h"

namespace paddock::zab {

class LeaderLink {
 public:
  struct Parts {
    const Context& context;
    Outgoing& out;
    LinkFailures& failures;
    ObserverMasterSelector& masters;
    RoleEnd& end;
  };
  // Connects at once, or after a back-off. An observer uses an observer master unless it `needs_leader`.
  LeaderLink(const Parts& parts, ServerId leader, bool observes, bool needs_leader);
  // Call it when the role has ended.
  void close();

  // --- While it is connecting
  void tick();
  Instant wake_at() const;
  bool is_connecting() const { return !is_connected_; }

  // --- Events of this link
  void note_up() { is_connected_ = true; }
  void note_error(std::string reason) { error_ = std::move(reason); }
  void note_down();
  // LEADERINFO or UPTODATE.
  void read_features(const QuorumPacket& packet);
  // This server begins to serve.
  void note_established() { established_at_ = parts_.context.now; }

  // An urgent packet may overtake requests, but only on an established link to a Paddock server.
  void send(Bytes packet, bool is_urgent = false) const {
    parts_.out.send(id_, std::move(packet), is_urgent && may_send_urgently());
  }
  bool may_send_urgently() const { return features_.is_paddock && established_at_.has_value(); }
  LinkId id() const { return id_; }
  // The leader or the observer master.
  ServerId server() const { return master_.server; }
  // Those that both ends have.
  const PeerFeatures& features() const { return features_; }

 private:
  void choose_master();
  void connect();
  Instant deadline() const { return began_.plus_ms(parts_.context.limits.connect_ms); }

  const Parts parts_;
  const ServerId leader_;
  const bool observes_;
  const bool needs_leader_;
  ObserverMasterSelector::Master master_;
  LinkId id_;
  PeerFeatures features_;
  bool is_open_ = false;  // or being opened
  bool is_connected_ = false;
  std::string error_;  // the host's reason for the last LinkDown
  std::optional<Instant> established_at_;
  // Timers while it is connecting
  Instant began_;
  Instant turn_began_;  // of master_
  Instant retry_at_;
};

}  // namespace paddock::zab
