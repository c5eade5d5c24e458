// LinkMonitor: probes the election and quorum ports of the other voters, for `paddock health`. Followers do
// not talk to each other, so a broken link between them would otherwise show only when the leader fails.
//
// Owner: Peers, whose mesh and engine outlive it. Threads: the loop thread.
//
// Invariants
// 1. Its results go only to reports and the log. They never affect an election.
// 2. A peer gets a hello only if its votes show a release of Paddock that answers it. Apache ZooKeeper also
//    logs a connection without one. So the election port of any other peer is probed only if the mesh has no
//    connection to it or its own line differs, and only until it is known to work.
// 3. A leader's quorum port is not probed by its followers. A peer that would log the probe can also have
//    that port open after a lost election. Its votes do not show that, so it is spared for initLimit after
//    this server has found its leader. Probes that do not reach the peer continue, so that an election hides
//    no broken link.
// 4. A refusal of the quorum port is a failure only while this server keeps trying to follow that peer. The
//    port is then probed despite invariant 3.
// 5. At most one probe is in flight for each port.
#pragma once

#include <boost/asio/io_context.hpp>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "protocol/base/time.h"
#include "protocol/errands/resolver.h"
#include "protocol/reports/port_report.h"
#include "server/net/peers/election_mesh.h"
#include "server/net/peers/link_probe.h"
#include "server/zab/engine.h"

namespace paddock {

class LinkMonitor {
 public:
  // `options`: those of `mesh`.
  LinkMonitor(boost::asio::io_context& io, net::ElectionMeshOptions options, bool shares_port,
              int64_t init_limit_ms, const net::ElectionMesh& mesh, const zab::Engine& engine);

  // --- What the mesh reports
  void peer_up(ServerId id);
  void peer_down(ServerId id);
  void heard(ServerId id, const quorum::Notification& message);

  // Several times a second: collects the outcomes, and starts the probes that are due.
  void tick(Instant now);
  // Sets `probes`, `process` and `loopback`.
  void describe(Instant now, reports::PortsReport& report) const;

 private:
  struct PortCheck {
    std::shared_ptr<net::LinkProbe> probe;
    reports::ProbeReport::Result result = reports::ProbeReport::Result::unknown;
    net::LinkProbe::Outcome last;
    Instant due;
    Instant started;
    Instant ended;
    std::optional<Instant> failing_since;
  };
  struct Peer {
    std::vector<net::PeerAddress> election_addresses;  // empty: it is not probed
    std::vector<net::PeerAddress> quorum_addresses;
    PortCheck election;
    PortCheck quorum;
    bool is_connected = false;
    bool is_heard = false;  // on this connection
    bool answers_hello = false;
    bool may_have_moved = false;  // its own line has another address, and ours has not responded since
    bool has_accepted = false;    // a connection without a hello
    bool was_heard = false;       // since the last failed probe
    std::optional<Instant> awaited_since;  // this server has elected it, and has not begun to synchronize
    Instant last_awaited;
    std::set<std::string> logged_causes;  // since it was last reachable
  };

  void restart(Peer& peer, int64_t delay_ms) const;
  void check_election_port(ServerId id, Peer& peer);
  bool track_awaited_leader(ServerId id, Peer& peer) const;
  void check_quorum_port(ServerId id, Peer& peer);
  void start_probe(ServerId id, const Peer& peer, net::LinkProbe::Depth depth, PortCheck& check);
  void record(net::LinkProbe::Outcome outcome, PortCheck& check) const;
  std::vector<reports::ProbeReport> reports_of(ServerId id, const Peer& peer, Instant now) const;
  void log_change(ServerId id, Peer& peer) const;
  void check_loopback();
  void set_loopback(std::optional<reports::LoopbackReport> loopback);

  boost::asio::io_context& io_;
  const net::ElectionMeshOptions options_;
  const bool shares_port_;
  const int64_t init_limit_ms_;
  const net::ElectionMesh& mesh_;
  const zab::Engine& engine_;
  std::map<ServerId, Peer> peers_;  // the voters, and whoever is connected and may become one
  std::optional<Instant> first_tick_;
  Instant now_;          // of the last tick
  Instant last_served_;  // or the first tick
  Instant last_without_leader_;
  errands::Resolver resolver_;
  Instant loopback_due_;
  std::optional<reports::LoopbackReport> loopback_;
};

}  // namespace paddock
