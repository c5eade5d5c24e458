// Feed: the front end of the replica for service discovery. It copies the znodes at most two levels below the
// base path as they change, and hands them on once per batch. It parses nothing, so a change costs the loop
// thread one lookup and one copy. The agents' nodes appear as the service kNodesService, and their copies
// with NodeUpdate::is_copy (catalog_paths.h).
//
// Owner: the discovery service. Threads: the loop thread. Pure.
//
// Invariants
// 1. The data of a znode leaves the loop thread only if its ACL lets an anonymous client read it.
// 2. While the receiver is backlogged, changes are not copied. A snapshot follows when it has caught up.
// 3. No read is confirmed, and the catalog is not reported as current, while the state is lost or changes are
//    missing.
// 4. A server notices late that it is cut off, so UpdateBatch::current_at is the start of a linearizable
//    read. If that would be a transaction, as under an Apache leader, having a leader has to suffice.
// 5. A voter is dead only if a leader has said so. That lasts through an election, but not under a leader
//    that cannot be asked.
#pragma once

#include <functional>
#include <set>
#include <string>
#include <string_view>

#include "server/discovery/catalog_paths.h"
#include "server/discovery/updates.h"
#include "server/discovery/voter_monitor.h"
#include "server/replica/api/front_end.h"

namespace paddock::catalog {

struct FeedOptions {
  std::string base_path;          // valid, and not "/"
  bool admits_anonymous = true;   // false: the server requires a login, so nothing is readable
  ServerAddress standalone = {};  // of this server, if it has no ensemble
  VoterPings pings = {};
};

class Feed final : public replica::FrontEnd {
 public:
  static constexpr int64_t kProbeEveryMs = 500;
  static constexpr int64_t kAskForVotersEveryMs = 2000;

  Feed(FeedOptions options, std::function<bool()> is_backlogged)
      : options_(std::move(options)), is_backlogged_(std::move(is_backlogged)) {}

  // Returns what has happened since the last call, if anything.
  std::optional<UpdateBatch> take_batch();
  // Asks for UpdateBatch::read_confirmed. Requires: the previous read has been confirmed.
  void start_read();

  void attached(replica::FrontEndHost& host) override;
  void state_ready(Now now) override;
  void state_lost(Now now) override;
  void before(const txn::Txn& txn, replica::Ticket ticket, Now now) override;
  void applied(const txn::Txn& txn, replica::Ticket ticket, Now now) override;
  void server_changed(Now now) override;
  void read_round_done(uint64_t round, Now now) override;
  std::string answer(std::string_view question, Now now) override { return monitor_.answer(question, now); }
  void answered(replica::Ticket ticket, std::optional<std::string_view> answer, Now now) override;
  void tick(Now now) override;

 private:
  using Place = CatalogPaths::Place;

  void take_snapshot();
  void note_body(const txn::TxnBody& body, int64_t zxid);
  void note_path(std::string_view path, int64_t zxid);
  void note_change(const Place& place, znode::NodeIndex node, int64_t zxid);
  // `node`: kNoNode if it does not exist.
  void add(const Place& place, znode::NodeIndex node, int64_t zxid);
  void note_ensemble();
  void confirm_read();
  void probe(Instant now);
  void ask_for_voters(Instant now);

  const FeedOptions options_;
  const CatalogPaths paths_{options_.base_path};
  const std::function<bool()> is_backlogged_;
  replica::FrontEndHost* host_ = nullptr;
  bool is_ready_ = false;
  bool has_missed_changes_ = false;
  UpdateBatch batch_;
  EnsembleInfo ensemble_;  // as last sent
  int64_t membership_version_ = -1;
  std::optional<uint64_t> awaited_round_;
  uint64_t done_round_ = 0;
  std::optional<Instant> probed_at_;
  std::optional<uint64_t> probe_round_;  // in flight; it was started at `probed_at_`
  VoterMonitor monitor_{options_.pings};
  std::set<ServerId> dead_voters_;
  bool is_asking_ = false;
  Instant next_question_;
};

}  // namespace paddock::catalog
