// Outgoing collects the Ready of the current batch. Every part of the engine may add to it.
//
// Owner: EngineState.
//
// Invariants
// 1. Work of one kind leaves in the order in which it was added.
// 2. The id of an outgoing link, or of a read, is used once in the life of the process.
#pragma once

#include <algorithm>
#include <utility>

#include "server/zab/ready.h"

namespace paddock::zab {

// Empties `items`, but leaves room for as many. Regrowing it would cost a dozen allocations per batch.
template <class Item>
std::vector<Item> take_batch(std::vector<Item>& items) {
  constexpr size_t kMaxReserved = 1024;
  if (items.empty()) return {};
  std::vector<Item> taken = std::exchange(items, {});
  items.reserve(std::min(taken.size(), kMaxReserved));
  return taken;
}

class Outgoing {
 public:
  // --- To other servers
  void send(LinkId link, Bytes packet, bool is_urgent = false) {
    messages_.emplace_back(PacketOut{link, std::move(packet), is_urgent});
  }
  void send(MessageOut message) { messages_.push_back(std::move(message)); }

  // --- To the host
  LinkId connect(ServerId server, const std::vector<Address>& addresses) {
    const LinkId link{++last_link_};
    command(ConnectToLeader{link, server, addresses});
    return link;
  }
  void command(LinkCommand command) { ready_.links.push_back(std::move(command)); }
  void report(PeerLost lost) { ready_.lost_peers.push_back(std::move(lost)); }
  void report(PriorityEvent event) { ready_.priority_events.push_back(std::move(event)); }

  // --- To the replica
  template <class Item>
  void emit(Item&& item) {
    sequence_.emplace_back(std::forward<Item>(item));
  }

  // --- Reads from the disk
  // Returns the id of a snapshot that is read piece by piece until it is released.
  uint64_t open_snapshot() { return ++last_read_; }
  void read_snapshot(uint64_t id, bool is_for_learner = false) {
    ready_.snapshot_reads.push_back({id, false, is_for_learner});
  }
  void release_snapshot(uint64_t id) { ready_.snapshot_reads.push_back({id, true}); }
  // Reads the entries in (after, last], and returns the id of the response. `pin` is 0, or an id from
  // open_snapshot() that keeps these and all later entries until it is released.
  uint64_t read_log(Zxid after, Zxid last, size_t max_bytes, uint64_t pin = 0) {
    ready_.history_reads.push_back({++last_read_, after, last, max_bytes, pin});
    return last_read_;
  }

  Ready take(std::vector<store::LogWork> disk, Zxid committed) {
    ready_.disk = std::move(disk);
    ready_.committed = committed;
    ready_.sequence = take_batch(sequence_);
    ready_.messages = take_batch(messages_);
    return std::exchange(ready_, {});
  }

 private:
  Ready ready_;  // without its messages and its sequence
  std::vector<MessageOut> messages_;
  std::vector<SequenceItem> sequence_;
  uint64_t last_link_ = 0;
  uint64_t last_read_ = 0;
};

}  // namespace paddock::zab
