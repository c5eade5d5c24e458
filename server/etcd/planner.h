// Planner: the leader's part of a write. It evaluates a request against the planned state, which is the
// applied state plus the transactions that are still outstanding, and proposes the znode changes.
//
// Owner: Service.
//
// Invariants
// 1. A refused request leaves the planned state as it was.
// 2. Planning begins only when nothing is outstanding and the store is ready. Until then requests are refused
//    with kRefusalNotReady, and their senders repeat them.
// 3. At most one transaction of the sweep is outstanding, because it is derived from the applied state.
// 4. Requests that scan many keys take at most half of the leader's time, however many arrive together. The
//    others are refused with kRefusalNotReady. This also paces the servers that apply them.
// 5. While the sweep has work, the log nodes grow by at most a fixed amount, and not beyond the quota.
//    Further puts are refused with kRefusalNotReady, so writers go at the pace of the sweep.
#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <cstdint>
#include <deque>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "protocol/base/random.h"
#include "server/etcd/extension.h"
#include "server/etcd/store.h"
#include "server/replica/api/front_end.h"

namespace paddock::etcd {

// The id of a server in etcd's messages, where 0 means none.
inline uint64_t member_id_of(ServerId server) {
  return server.value == 0 ? uint64_t{1} << 62 : static_cast<uint64_t>(server.value);
}
inline ServerId server_of_member(uint64_t member) {
  if (member == 0) return ServerId{-1};
  return ServerId{member == member_id_of(ServerId{0}) ? 0 : static_cast<int64_t>(member)};
}

class Planner final : private Plan {
 public:
  // All must outlive it.
  Planner(ExtensionHost& host, Store& store, Extensions& extensions, Random random)
      : host_(host), store_(store), extensions_(extensions), random_(random) {}

  ErrorCode plan(std::string_view request, replica::Proposer& proposer);
  // See Question.
  std::string answer(std::string_view question);
  void applied(Zxid zxid);
  // The store is about to drop its index, and with it the planned changes.
  void suspend() { is_active_ = false; }
  // This server no longer leads. Its proposals may or may not be applied later.
  void stop();

  int64_t leases_expired() const { return leases_expired_; }

 private:
  using Kind = znode::ReservedChange::Kind;
  struct PlannedLease {
    int64_t ttl_s;  // 0: revoked
    Zxid zxid;
  };

  const Header& header() const override { return header_; }
  int64_t revision() const override { return revision_; }
  bool has_lease(int64_t id) const override { return ttl_of(id) != 0; }
  bool has_leases() const override;
  Zxid zxid() const override { return proposer_->zxid(); }
  Error propose(std::span<const znode::ReservedChange> changes, const Header* header) override;
  Error reconfigure(const zab::Membership& next) override;

  bool resume();
  int64_t ttl_of(int64_t lease) const override;
  bool is_final(int64_t lease) const;
  void note_lease(int64_t id, int64_t ttl_s);
  void add(Kind kind, std::string path, std::string_view data = {});
  std::string_view keep(std::string bytes) { return kept_.emplace_back(std::move(bytes)); }
  void add_change(std::string_view data);
  void add_lease_record(Kind kind, int64_t id, int64_t ttl_s);
  bool are_all_members_listed() const;
  Error propose_added(const Header* header = nullptr);

  // Accounts for a scan of the current request, in the units of a Budget. False: the request must wait.
  [[nodiscard]] bool admit_scan(int64_t units);
  int64_t free_scan_units() const { return host_.options().slice_units / 16; }
  bool is_busy() const;
  void charge_scans();

  std::optional<Error> plan_operation(const Proposal& proposal);
  Error plan_client(Method method, const Proposal& proposal);
  Error put(const PutRequest& put);
  Error delete_range(const DeleteRangeRequest& deletion);
  Error txn(TxnRequest& txn);
  Error check_operations(const TxnRequest& txn) const;
  size_t max_copied_bytes() const;
  Error compact(int64_t revision);
  Error alarm(const AlarmRequest& request);
  Error own_alarm(std::span<const int64_t> numbers);
  Error raise_alarm(const Alarm& alarm);
  Error empty_revision();
  void set_stored_ceiling();
  bool is_ahead_of_sweep();
  bool accepts_compactor_put() const;
  Error grant(const LeaseGrantRequest& request);
  Error revoke(int64_t id);
  Error renew(std::span<const int64_t> ids);
  Error expire(int64_t id);
  Error announce(std::string_view body);
  Error sweep();

  ExtensionHost& host_;
  Store& store_;
  Extensions& extensions_;
  Random random_;
  int64_t leases_expired_ = 0;
  Instant scans_paid_at_;  // when the pause that the earlier scans have earned is over

  // The planned state, apart from what the index holds.
  bool is_active_ = false;
  Zxid last_proposed_;
  Zxid last_sweep_;
  Header header_;
  int64_t revision_ = 1;
  int64_t stored_ceiling_ = 0;  // for Index::stored_bytes(), while the sweep has work
  int64_t bucket_ = -1;         // known to exist
  std::vector<std::string> missing_folders_;
  boost::unordered_flat_map<int64_t, PlannedLease> leases_;
  std::deque<std::pair<Zxid, int64_t>> lease_order_;

  // The request that is being planned.
  replica::Proposer* proposer_ = nullptr;
  Position next_ = 0;  // of its next change
  int64_t scan_units_ = 0;
  size_t copied_bytes_ = 0;  // by ignore_value
  std::vector<znode::ReservedChange> changes_;
  std::deque<std::string> kept_;  // what the changes point to
};

}  // namespace paddock::etcd
