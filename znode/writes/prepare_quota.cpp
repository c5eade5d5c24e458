// Enforced quotas, checked against the usage after all proposed writes.
#include "znode/writes/preparation.h"

namespace paddock::znode {
namespace {

// A soft limit counts where there is no hard one.
std::optional<QuotaExcess> excess(QuotaExcess::What what, int64_t used, int64_t difference,
                                  int64_t soft_limit, int64_t hard_limit) {
  const bool hard = hard_limit > -1;
  const int64_t limit = hard ? hard_limit : soft_limit;
  if (difference == 0 || limit <= -1 || used + difference <= limit) return std::nullopt;
  return QuotaExcess{{}, what, hard, used + difference, limit};
}

}  // namespace

ErrorCode quota_error(Preparation& preparation, std::string_view path, int64_t bytes_difference,
                      int64_t count_difference) {
  const ProposedQuotas& quotas = preparation.overlay.quotas();
  if (!quotas.is_counting()) return ErrorCode::ok;
  const std::string_view prefix = quotas.prefix_of(path);
  if (prefix.empty()) return ErrorCode::ok;
  const auto [limits, usage] = quotas.find(prefix);
  if (!limits || !usage) return ErrorCode::ok;
  const std::optional<QuotaExcess> excesses[] = {
      excess(QuotaExcess::What::count, usage->count, count_difference, limits->soft.count,
             limits->hard.count),
      excess(QuotaExcess::What::bytes, usage->bytes, bytes_difference, limits->soft.bytes,
             limits->hard.bytes)};
  for (const std::optional<QuotaExcess>& found : excesses) {
    if (!found) continue;
    preparation.excesses.push_back(*found);
    preparation.excesses.back().path = prefix;
    if (found->hard) return ErrorCode::quota_exceeded;
  }
  return ErrorCode::ok;
}

}  // namespace paddock::znode
