// ProposedQuotas: the limits and the usage of quotas as they will be once the outstanding transactions are
// applied. It predicts what QuotaRegistry will do, also for changes of the quota nodes themselves.
//
// Owner: Overlay, which reports every change for which is_affected_by() holds. One thread.
//
// Invariants
// 1. A quota has a record exactly while a transaction that changes its limits or its usage is outstanding.
// 2. A quota without a record is as the applied tree has it.
// 3. There are no records unless quotas are enforced.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "protocol/base/ids.h"
#include "znode/state.h"

namespace paddock::znode {

class ProposedQuotas {
 public:
  struct Amount {
    int64_t count = 0;  // of nodes
    int64_t bytes = 0;  // of their values
  };
  struct Limits {
    Amount soft;  // -1: none
    Amount hard;
  };
  // A part is missing if its node is.
  struct Quota {
    std::optional<Limits> limits;
    std::optional<Amount> usage;
  };
  // Returns the size of the proposed subtree at a path.
  using Measure = std::function<Amount(std::string_view)>;

  // `state` must outlive it.
  explicit ProposedQuotas(const State& state) : state_(state), is_enforced_(state.options().enforce_quota) {}

  // The longest prefix of `path` that has limits, as a view into it. Empty if there is none.
  std::string_view prefix_of(std::string_view path) const;
  Quota find(std::string_view prefix) const;

  // Whether any node can count towards an enforced quota.
  bool is_counting() const { return is_enforced_ && has_quotas(); }
  bool is_affected_by(std::string_view path) const {
    return is_enforced_ && (has_quotas() || may_be_quota_node(path));
  }
  // `zxid` is that of the newest transaction. `measure` must already see the created node.
  void created(Zxid zxid, std::string_view path, std::string_view data, const Measure& measure);
  void removed(Zxid zxid, std::string_view path, int64_t bytes);
  void data_changed(Zxid zxid, std::string_view path, std::string_view data, int64_t bytes_before);

  // Undoes the changes of the newest transaction.
  void revoke(Zxid zxid);
  void applied(Zxid zxid) {
    while (!changes_.empty() && changes_.front().zxid <= zxid) drop_oldest_change();
  }
  void reset();

 private:
  struct Record {
    Quota quota;
    Zxid zxid;  // the last transaction that changed it
  };
  using Records = std::map<std::string, Record, std::less<>>;
  struct Change {
    Zxid zxid;
    Records::iterator record;
    std::optional<Record> before;  // nothing: there was no record
  };

  bool has_quotas() const;
  static bool may_be_quota_node(std::string_view path);
  Quota& change(Zxid zxid, std::string_view prefix);
  void add_usage(Zxid zxid, std::string_view path, Amount difference);
  void drop_oldest_change();

  const State& state_;
  const bool is_enforced_;
  Records records_;             // by prefix
  std::deque<Change> changes_;  // in zxid order, each record once per transaction
};

}  // namespace paddock::znode
