// Locator: the numeric addresses at which members run, for use while their names are stale or missing (rule
// "stale names"). It tracks only members that are configured by name.
//
// Example: the pod of server 1 returns at a new address, and asks leader 3 to call it. Its claim names the
// data directory that the leader has last synchronized, so the leader probes that address and calls it. The
// leader's notifications then carry the grant to server 2, which probes the address too.
//
// Owner: PeerIdentity, which passes it only the reports of authenticated members of this cluster.
// Threads: one.
//
// Invariants
// 1. It accepts an address if the member's name resolves to it, or if the reported process answers a probe
//    there with the member's certificate and login. An address behind NAT is therefore not used.
// 2. While a member is connected, only that process can set its address.
// 3. It forgets an address when the connection or a dial fails, because another pod may get it next.
// 4. A bounded number of probes is in flight, and a failed one is not repeated at once.
// 5. Every address needs a leader's grant. A leader grants one only to the data directory that it has last
//    synchronized for the member. A replaced machine could otherwise complete a second quorum.
// 6. It passes a grant on, or applies it again after a failure, only while its leader's table confirms it.
// 7. Another directory in that table revokes the grant. So does another process at the granted address.
// 8. Without Options::follows_moved_peers it accepts no address, so it grants none and passes none on. A
//    block-level clone has its original's directory, and would get the grant.
#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "protocol/base/result.h"
#include "protocol/quorum/directory_ids.h"
#include "protocol/quorum/locations.h"
#include "server/peer_identity/context.h"

namespace paddock::peer_identity {

class Locator {
 public:
  explicit Locator(Context& context) : context_(context) {}

  // Call it when Context::members has changed.
  void update_members();
  bool tracks(ServerId server) const { return members_.contains(server); }
  // The table of the established leader under which this server serves; otherwise an empty one.
  void set_directories(const quorum::DirectoryIds& directories, ServerId leader);

  void note_connected(ServerId server);
  // The connected process has identified itself. Returns false if that revokes its address.
  [[nodiscard]] bool note_process(const quorum::Location& process);
  void note_disconnected(ServerId server);
  // From the leader, or from a server that serves under it.
  void take_grant(const quorum::Location& location);
  // The member's own report.
  void take_claim(const quorum::Location& location);
  // On a leader: logs why a process that asks to be called gets no grant, once, if it needs one.
  void explain_wait(const quorum::Location& claim);
  void take_probe_result(ProbeId probe, const Result<int64_t>& found);
  // Whether grants() may have grown since the last call.
  bool take_news() { return std::exchange(has_news_, false); }

  // Empty if it is unknown.
  std::string address_of(ServerId server) const;
  std::vector<quorum::Location> grants() const;

 private:
  struct Member {
    Address configured;
    std::optional<quorum::Location> grant = {};
    std::optional<int64_t> explained_instance = {};
    int unanswered_requests = 0;  // since its last connection
    // The rest ends with the connection.
    bool is_connected = false;
    std::optional<int64_t> connected_instance = {};
    std::optional<quorum::Location> claim = {};
    std::optional<quorum::Location> location = {};
  };
  struct Probe {
    ProbeId id;
    quorum::Location location;
    Instant started;
    bool has_failed = false;
  };

  bool leads() const { return !directories_.empty() && leader_ == context_.options.self; }
  bool is_confirmed(const quorum::Location& location) const;
  bool is_replaced(const quorum::Location& location) const;
  bool revoke_if_replaced(ServerId server);
  void consider_claim(const quorum::Location& location, bool is_vacant);
  bool accepts(const quorum::Location& location) const;
  void accept(const quorum::Location& location);
  void probe(const quorum::Location& location);
  void end_probes(const std::function<bool(const Probe&)>& matches);

  Context& context_;
  std::map<ServerId, Member> members_;
  quorum::DirectoryIds directories_;
  ServerId leader_;
  bool has_news_ = false;
  std::list<Probe> probes_;  // in flight or failed
};

}  // namespace paddock::peer_identity
