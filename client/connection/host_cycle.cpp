#include "client/connection/host_cycle.h"

#include <algorithm>
#include <utility>

namespace paddock::client {
namespace {
constexpr int64_t kFirstPauseMs = 100;
constexpr int64_t kLongestPauseMs = 1000;
}  // namespace

HostCycle::HostCycle(std::vector<HostPort> hosts, uint64_t seed) : random_(seed) {
  begin(std::move(hosts), {});
}

void HostCycle::begin(std::vector<HostPort> first, std::vector<HostPort> others) {
  shuffle(first);
  shuffle(others);
  hosts_ = std::move(first);
  hosts_.insert(hosts_.end(), others.begin(), others.end());
  PADDOCK_CHECK(!hosts_.empty(), "a client needs a server");
  position_ = 0;
  left_ = hosts_.size();
}

void HostCycle::shuffle(std::vector<HostPort>& hosts) {
  for (size_t i = hosts.size(); i > 1; --i) std::swap(hosts[i - 1], hosts[random_.below(i)]);
}

bool HostCycle::chance(size_t cases, size_t of) {
  return random_.below(of) < cases;
}

// Each server had 1/before of the clients and is to have 1/after.
bool HostCycle::replace(std::vector<HostPort> hosts, const HostPort& current) {
  const size_t before = hosts_.size(), after = hosts.size();
  const auto begin_of_added = std::partition(hosts.begin(), hosts.end(), [this](const HostPort& host) {
    return std::find(hosts_.begin(), hosts_.end(), host) != hosts_.end();
  });
  std::vector<HostPort> kept(hosts.begin(), begin_of_added), added(begin_of_added, hosts.end());
  const bool current_is_kept = std::find(kept.begin(), kept.end(), current) != kept.end();
  if (current_is_kept && (after <= before || chance(before, after))) {
    begin(std::move(hosts), {});
    return false;
  }
  // A longer list: those that stay have too many already. A shorter one: who comes from a server that has
  // gone goes to the added ones as often as they want of what the gone ones had.
  // None has gone: a list was replaced before the last one could be followed.
  const size_t gone = before - std::min(before, kept.size());
  const bool to_added = after >= before || (gone > 0 && chance(added.size() * before, after * gone));
  if (to_added) {
    begin(std::move(added), std::move(kept));
  } else {
    begin(std::move(kept), std::move(added));
  }
  return true;
}

HostCycle::Turn HostCycle::next() {
  Turn turn{hosts_[position_], 0};
  position_ = (position_ + 1) % hosts_.size();
  if (left_ == 0) {
    left_ = hosts_.size();
    turn.pause_ms = pause_ms();
  }
  --left_;
  return turn;
}

void HostCycle::succeeded() {
  left_ = hosts_.size();
  failed_cycles_ = 0;
}

void HostCycle::prefer(const HostPort& host) {
  const auto found = std::find(hosts_.begin(), hosts_.end(), host);
  if (found == hosts_.end()) return;
  position_ = static_cast<size_t>(found - hosts_.begin());
  left_ = hosts_.size();
}

int64_t HostCycle::pause_ms() {
  const int64_t most = std::min(kFirstPauseMs << std::min(failed_cycles_++, 10), kLongestPauseMs);
  return most / 2 + static_cast<int64_t>(random_.below(static_cast<uint64_t>(most / 2)));
}

}  // namespace paddock::client
