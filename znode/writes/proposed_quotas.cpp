#include "znode/writes/proposed_quotas.h"

#include "protocol/base/paths.h"
#include "znode/quotas/quota.h"
#include "znode/quotas/quota_registry.h"

namespace paddock::znode {
namespace {

ProposedQuotas::Limits parse_quota_limits(std::string_view text) {
  const QuotaText parsed = QuotaText::parse(text);
  return {{parsed.count, parsed.bytes}, {parsed.count_hard_limit, parsed.byte_hard_limit}};
}

ProposedQuotas::Amount parse_quota_usage(std::string_view text) {
  const QuotaText parsed = QuotaText::parse(text);
  return {parsed.count, parsed.bytes};
}

}  // namespace

bool ProposedQuotas::has_quotas() const {
  return !records_.empty() || !state_.quotas().empty();
}

bool ProposedQuotas::may_be_quota_node(std::string_view path) {
  return path.starts_with(kQuotaRoot);
}

std::string_view ProposedQuotas::prefix_of(std::string_view path) const {
  for (; path.size() > 1; path = parent_path(path)) {
    const auto found = records_.find(path);
    if (found == records_.end() ? state_.quotas().contains(path) : found->second.quota.limits.has_value())
      return path;
  }
  return {};
}

ProposedQuotas::Quota ProposedQuotas::find(std::string_view prefix) const {
  if (const auto found = records_.find(prefix); found != records_.end()) return found->second.quota;
  const Tree& tree = state_.tree();
  Quota quota;
  const NodeIndex limits = tree.find(quota_node_path(prefix, kLimitsNode));
  if (limits != kNoNode && state_.quotas().contains(prefix))
    quota.limits = parse_quota_limits(tree.data(limits).view());
  if (const NodeIndex stats = tree.find(quota_node_path(prefix, kStatsNode)); stats != kNoNode)
    quota.usage = parse_quota_usage(tree.data(stats).view());
  return quota;
}

void ProposedQuotas::created(Zxid zxid, std::string_view path, std::string_view data,
                             const Measure& measure) {
  if (const auto target = quota_target(path, kLimitsNode); !target.empty())
    change(zxid, target).limits = parse_quota_limits(data);
  if (const auto target = quota_target(path, kStatsNode); !target.empty())
    change(zxid, target).usage = measure(target);
  add_usage(zxid, path, {1, static_cast<int64_t>(data.size())});
}

void ProposedQuotas::removed(Zxid zxid, std::string_view path, int64_t bytes) {
  if (const auto target = quota_target(path, kLimitsNode); !target.empty())
    change(zxid, target).limits.reset();
  if (const auto target = quota_target(path, kStatsNode); !target.empty()) change(zxid, target).usage.reset();
  add_usage(zxid, path, {-1, -bytes});
}

void ProposedQuotas::data_changed(Zxid zxid, std::string_view path, std::string_view data,
                                  int64_t bytes_before) {
  if (const auto target = quota_target(path, kLimitsNode); !target.empty() && find(target).limits)
    change(zxid, target).limits = parse_quota_limits(data);
  if (const auto target = quota_target(path, kStatsNode); !target.empty())
    change(zxid, target).usage = parse_quota_usage(data);
  const int64_t growth = static_cast<int64_t>(data.size()) - bytes_before;
  if (growth != 0) add_usage(zxid, path, {0, growth});
}

void ProposedQuotas::add_usage(Zxid zxid, std::string_view path, Amount difference) {
  const std::string_view prefix = prefix_of(path);
  if (prefix.empty()) return;
  std::optional<Amount>& usage = change(zxid, prefix).usage;
  if (!usage) return;
  usage->count += difference.count;
  usage->bytes += difference.bytes;
}

ProposedQuotas::Quota& ProposedQuotas::change(Zxid zxid, std::string_view prefix) {
  auto record = records_.find(prefix);
  if (record == records_.end()) {
    record = records_.emplace(prefix, Record{find(prefix), zxid}).first;
    changes_.push_back({zxid, record, std::nullopt});
  } else if (record->second.zxid != zxid) {
    changes_.push_back({zxid, record, record->second});
    record->second.zxid = zxid;
  }
  return record->second.quota;
}

void ProposedQuotas::revoke(Zxid zxid) {
  for (; !changes_.empty() && changes_.back().zxid == zxid; changes_.pop_back()) {
    const Change& last = changes_.back();
    if (last.before) {
      last.record->second = *last.before;
    } else {
      records_.erase(last.record);
    }
  }
}

void ProposedQuotas::drop_oldest_change() {
  const Change& oldest = changes_.front();
  if (oldest.record->second.zxid == oldest.zxid) records_.erase(oldest.record);
  changes_.pop_front();
}

void ProposedQuotas::reset() {
  changes_.clear();
  records_.clear();
}

}  // namespace paddock::znode
