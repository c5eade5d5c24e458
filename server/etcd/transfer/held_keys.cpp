#include "server/etcd/transfer/held_keys.h"

#include <algorithm>
#include <boost/unordered/unordered_flat_set.hpp>
#include <set>
#include <tuple>

#include "protocol/etcd/codec.h"
#include "server/etcd/concurrency/contender_keys.h"
#include "znode/nodes/tree_walk.h"

namespace paddock::etcd {
namespace {

constexpr size_t kHeldKeyOverheadBytes = 256;  // in a transaction, for its node and that of its lease

size_t put_hash(std::string_view bytes) {
  return std::hash<std::string_view>()(bytes);
}

}  // namespace

std::string final_lease(int64_t ttl_s, int64_t lease_clock_ms) {
  return encode_lease({ttl_s, lease_clock_ms + ttl_s * 1000 + 1, true});
}

std::string finalized_lease(std::string_view record, int64_t lease_clock_ms) {
  const std::optional<LeaseRecord> lease = decode_lease(record);
  return lease ? final_lease(lease->ttl_s, lease_clock_ms) : std::string(record);
}

// A put without a lease stands for its key, and a put with one only for that version.
void BackupPuts::add(std::string_view change) {
  if (const std::optional<KeyValue> put = decode_put(change))
    hashes.push_back(put_hash(put->lease == 0 ? put->key : change));
}

BackupPuts BackupPuts::of(const znode::State& backup) {
  BackupPuts puts;
  const znode::Tree& tree = backup.tree();
  const std::optional<Header> header = read_header(backup);
  const znode::NodeIndex log = header ? tree.find(Paths(header->generation).log()) : znode::kNoNode;
  if (log != znode::kNoNode)
    znode::for_each_below(tree, log, [&](znode::NodeIndex node) { puts.add(tree.data(node).view()); });
  return puts;
}

HeldKeys::HeldKeys(const Index& index, const std::function<int64_t(int64_t)>& ttl_s_of, size_t max_bytes) {
  // The position makes the order deterministic.
  std::vector<std::tuple<bool, int64_t, Position, const Key*>> ranked;
  for (const Key* key : index.leased_keys()) {
    if (const int64_t ttl_s = ttl_s_of(key->lease); ttl_s > 0)
      ranked.emplace_back(!is_contender_key(key->name(), key->lease), ttl_s, key->newest().begin, key);
  }
  std::sort(ranked.begin(), ranked.end());
  for (const auto& [is_plain, ttl_s, position, key] : ranked) {
    const size_t bytes = key->newest().size + kHeldKeyOverheadBytes;
    if (bytes <= max_bytes && keys_.size() < static_cast<size_t>(kMaxSub)) {
      max_bytes -= bytes;
      keys_.push_back({std::string(key->newest().encoded()), ttl_s});
    } else if (!is_plain) {
      lock_delay_ms_ = ttl_s * 1000;
    }
  }
}

std::vector<std::pair<std::string, std::string>> HeldKeys::nodes(const BackupPuts& backup,
                                                                 const Header& header,
                                                                 int64_t revision) const {
  if (keys_.empty() || revision >= kMaxRevision) return {};
  const auto decoded = [](const Held& held) { return decode_put(held.put).value_or(KeyValue{}); };
  boost::unordered_flat_set<size_t> absent;
  for (const Held& held : keys_) absent.insert({put_hash(held.put), put_hash(decoded(held).key)});
  for (const size_t hash : backup.hashes) absent.erase(hash);

  const Paths paths(header.generation);
  std::vector<std::pair<std::string, std::string>> nodes;
  std::set<int64_t> leases;
  Position next = position_of(revision);
  for (const Held& held : keys_) {
    KeyValue put = decoded(held);
    if (!absent.contains(put_hash(held.put)) || !absent.contains(put_hash(put.key))) continue;
    if (nodes.empty()) nodes.emplace_back(paths.bucket(bucket_of(next)), "");
    if (leases.insert(put.lease).second)
      nodes.emplace_back(paths.lease(put.lease), final_lease(held.ttl_s, header.lease_clock_ms));
    put.mod_revision = revision;
    nodes.emplace_back(paths.change(next++), encode(put));
  }
  return nodes;
}

}  // namespace paddock::etcd
