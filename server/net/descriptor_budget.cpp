#include "server/net/descriptor_budget.h"

#include <sys/resource.h>

#include <algorithm>
#include <atomic>
#include <limits>

namespace paddock::net {
namespace {

// For the checkpoint, the log, snapshots, the change history and outgoing connections.
constexpr int64_t kFileReserve = 128;
constexpr int64_t kPeerReserve = 512;
constexpr int64_t kAdminReserve = 64;
// The two peer ports have six stages between them. The rest of the share is for established links.
constexpr int64_t kPeerShareParts = 8;

int64_t peer_share(int64_t limit) {
  return std::min(limit / 16, kPeerReserve);
}

int64_t admin_share(int64_t limit) {
  return std::min(limit / 16, kAdminReserve);
}

std::atomic<uint64_t>& refusals_of(PortKind kind) {
  static std::array<std::atomic<uint64_t>, kPortKinds.size()> counts{};
  return counts[static_cast<size_t>(kind)];
}

std::atomic<int>& listeners_of(PortKind kind) {
  static std::array<std::atomic<int>, kPortKinds.size()> counts{};
  return counts[static_cast<size_t>(kind)];
}

}  // namespace

std::string_view name_of(PortKind kind) {
  constexpr std::array<std::string_view, kPortKinds.size()> kNames = {"etcd", "discovery", "client", "admin",
                                                                      "peer"};
  return kNames[static_cast<size_t>(kind)];
}

DescriptorBudget DescriptorBudget::of_process() {
  constexpr rlim_t kUnlimited = std::numeric_limits<int>::max();
  rlimit files{kUnlimited, kUnlimited};
  ::getrlimit(RLIMIT_NOFILE, &files);
  OpenPorts open;
  for (const PortKind kind : kPortKinds) open[static_cast<size_t>(kind)] = listeners_of(kind) > 0;
  return {static_cast<int64_t>(std::min(files.rlim_cur, kUnlimited)), open};
}

int64_t DescriptorBudget::ceiling(PortKind kind) const {
  const int64_t files = std::min(limit_ / 4, kFileReserve);
  if (kind == PortKind::admin || kind == PortKind::peer) return limit_ - files / 2;
  const int64_t for_clients = limit_ - files - (is_open(PortKind::peer) ? peer_share(limit_) : 0) -
                              (is_open(PortKind::admin) ? admin_share(limit_) : 0);
  // Each more important kind of client keeps a quarter.
  int64_t quarters = 4;
  for (const PortKind other : {PortKind::discovery, PortKind::client}) {
    if (other > kind && is_open(other)) --quarters;
  }
  return for_clients * quarters / 4;
}

size_t DescriptorBudget::unidentified_peers() const {
  return static_cast<size_t>(std::max<int64_t>(peer_share(limit_) / kPeerShareParts, 2));
}

size_t DescriptorBudget::admin_connections() const {
  return static_cast<size_t>(std::max<int64_t>(admin_share(limit_), 2));
}

void note_listener_opened(PortKind kind) {
  ++listeners_of(kind);
}

void note_listener_closed(PortKind kind) {
  --listeners_of(kind);
}

void count_descriptor_refusal(PortKind kind) {
  refusals_of(kind).fetch_add(1, std::memory_order_relaxed);
}

uint64_t descriptor_refusals(PortKind kind) {
  return refusals_of(kind).load(std::memory_order_relaxed);
}

uint64_t descriptor_refusals() {
  uint64_t total = 0;
  for (const PortKind kind : kPortKinds) total += descriptor_refusals(kind);
  return total;
}

}  // namespace paddock::net
