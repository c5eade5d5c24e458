#include "client/program/shell/ensemble/balance_plan.h"

#include <algorithm>
#include <numeric>

namespace paddock::client::shell {

std::vector<int64_t> even_shares(const std::vector<int64_t>& clients) {
  if (clients.empty()) return {};
  const auto servers = static_cast<int64_t>(clients.size());
  const int64_t all = std::accumulate(clients.begin(), clients.end(), int64_t{0});
  std::vector<size_t> by_clients(clients.size());
  std::iota(by_clients.begin(), by_clients.end(), size_t{0});
  std::ranges::stable_sort(by_clients, [&](size_t a, size_t b) { return clients[a] > clients[b]; });
  std::vector<int64_t> shares(clients.size(), all / servers);
  for (int64_t i = 0; i < all % servers; ++i) ++shares[by_clients[static_cast<size_t>(i)]];
  return shares;
}

}  // namespace paddock::client::shell
