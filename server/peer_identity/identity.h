// PeerIdentity: decides which machine is server N. ZAB is safe only if one machine votes under each id. It
// takes hellos, notifications, probe results, the packets of a synchronization, the role, the members and the
// time, and returns decisions (decisions.h). It opens no socket, reads no clock and resolves no name.
//
// "Smaller" and "larger" compare the caller's id with this server's. A smaller id is called back, so it is
// heard only at an address that this server dials. A larger id is heard on its own connection.
//
//   situation               default                      followMovedPeers        verifyPeerAddresses
//   ----------------------  ---------------------------  ----------------------  -------------------------
//   a moved pod: same data  smaller: waits for DNS       the leader grants its   observes without a vote
//   at a new address        larger: admitted             address                 until DNS finds it
//
//   a replacement: a new    smaller: waits for DNS       as by default; it ends  waits for DNS
//   data directory          larger: admitted             its predecessor's grant
//
//   a returning original,   refused, and reported to     as by default           refused
//   or a clone, while its   health, if the rival answers
//   rival is connected      at the configured address
//
//   a returning original    smaller: not called          as by default           refused, but it may observe
//   otherwise               larger: admitted (*)
//
//   a clone otherwise       smaller: not called          smaller: granted (*)    refused, but it may observe
//                           larger: admitted (*)         larger: admitted (*)
//
//   a member behind NAT     admitted                     gets no grant           admitted
//
//   Apache ZooKeeper        admitted                     gets no grant           cannot join
//
// (*) Two quorums can result; docs/failure-model.md lists these exceptions. verifier.h, rivals.h, locator.h
// and directory_table.h state the rules. tests/peer_sim runs them with real engines.
//
// Owner: the election mesh. Threads: one. After each input, the host carries out all of take_decision(). It
// may report further inputs meanwhile. set_members() and set_role() admit nobody, so the host can call them
// while it carries out the engine's work.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/bytes.h"
#include "protocol/base/result.h"
#include "protocol/base/time.h"
#include "protocol/quorum/locations.h"
#include "protocol/quorum/records.h"
#include "server/peer_identity/context.h"
#include "server/peer_identity/decisions.h"
#include "server/peer_identity/directory_table.h"
#include "server/peer_identity/locator.h"
#include "server/peer_identity/rivals.h"
#include "server/peer_identity/verifier.h"

namespace paddock::peer_identity {

class PeerIdentity {
 public:
  // `local` must outlive it.
  PeerIdentity(const Options& options, const LocalServer& local);
  PeerIdentity(const PeerIdentity&) = delete;
  PeerIdentity& operator=(const PeerIdentity&) = delete;

  // --- Output
  std::optional<Decision> take_decision() { return context_.take_decision(); }
  // When tick() is due.
  std::optional<Instant> wake_at() const;
  int64_t instance() const { return context_.options.instance; }
  // The bytes with which this server opens an election connection.
  std::string hello() const;
  // Whether notifications identify this process. A request to be called back then carries one too.
  bool identifies_process() const;
  // Call it each time that a notification leaves, so that a repeated one carries no revoked address.
  // `own_address` is numeric, or empty if this server listens on all its addresses.
  void add_locations(quorum::Notification& message, const std::string& own_address) const;
  // Whether fallback_address() can ever return one for this member.
  bool may_locate(ServerId server) const { return locator_.tracks(server); }
  // A numeric address to dial if the member's name fails, or an empty string.
  std::string fallback_address(ServerId server) const { return locator_.address_of(server); }
  std::vector<DuplicateId> duplicate_ids(Instant now) const { return rivals_.duplicate_ids(now); }

  // --- The configuration and the time
  void set_own_addresses(Addresses own) { own_ = std::move(own); }
  void set_members(std::map<ServerId, Addresses> members, int64_t config_version);
  void tick(Instant now);

  // --- Callers on the election port
  // Before the login. `has_other_certificate`: it is not valid for the member that the hello names. Returns
  // the hello with which the caller continues, or nothing if the connection must be dropped.
  std::optional<quorum::ElectionHello> screen(const quorum::ElectionHello& hello,
                                              bool has_other_certificate) const;
  void take_caller(const Caller& caller, Instant now);
  // `body` is empty if the connection has ended without a message.
  void take_first_message(CallId call, std::string_view body, Instant now);
  // `found`: the instance that has answered.
  void take_probe_result(ProbeId probe, const Result<int64_t>& found, Instant now);

  // --- Election connections
  void note_connected(ServerId server);
  // Also after a failed dial.
  void note_disconnected(ServerId server);
  // Removes the locations from the message. Returns false if the engine must not see it. `source` is the
  // sender's numeric address.
  [[nodiscard]] bool take_notification(ServerId from, quorum::Notification& message,
                                       const std::string& source, Instant now);
  // The message with which a smaller id asks to be called. Its vote counts only on the call back.
  void take_request(ServerId from, quorum::Notification message, const std::string& source, Instant now);

  // --- Learner links
  void begin_leading() { directories_.begin_leading(); }
  void begin_learning(LinkId link);
  // Nothing if the packet is to be sent as it is.
  std::optional<Bytes> rewritten(LinkId link, const Bytes& packet);
  // Whether take_packet() needs it. Nearly all packets are of no interest.
  static bool watches(const quorum::QuorumPacket& packet);
  // Before the engine gets the packet. Returns the links on which table_packet() must be sent at once.
  std::vector<LinkId> take_packet(LinkId link, bool is_from_leader, const quorum::QuorumPacket& packet,
                                  const Role& role);
  // The learner has been sent UPTODATE. Returns true if table_packet() must follow.
  bool note_active(LinkId link) { return directories_.note_active(link); }
  void note_closed(LinkId link) { directories_.forget(link); }
  Bytes table_packet() const;

  // --- The role
  // Call it before the engine's messages are sent, and before take_news().
  void set_role(const Role& role);
  // After a batch of inputs: whether the engine must notify its peers, so that they get the locations.
  bool take_news();

 private:
  bool reports_location() const;
  std::optional<quorum::Location> claim_among(const std::vector<quorum::Location>& locations, ServerId from,
                                              const std::string& source) const;
  std::optional<int64_t> rival_instance(const std::optional<quorum::Location>& claim,
                                        const quorum::Notification& message) const;
  void take_grants(const std::vector<quorum::Location>& locations);

  Context context_;
  Verifier verifier_{context_};
  Rivals rivals_{context_};
  Locator locator_{context_};
  DirectoryTable directories_;
  Addresses own_;
  Role role_;
  bool was_serving_ = false;               // at the last take_news()
  std::optional<LinkId> new_leader_link_;  // has sent nothing yet
};

}  // namespace paddock::peer_identity
