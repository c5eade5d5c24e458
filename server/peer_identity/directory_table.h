// DirectoryTable: the data directory that the leader has last synchronized for each server (rule "stale
// names"). The leader fills it, and its learners hold a copy. It is never stored. Pure.
//
// Owner: PeerIdentity, which reports the packets of the learner links. Threads: one.
//
// Invariants
// 1. An entry changes when a synchronization begins, so the learners hear of it before that directory votes.
// 2. A leader begins with an empty table, unless the leader of the preceding epoch has named it as successor.
// 3. It has at most quorum::kMaxDirectoryIds entries.
#pragma once

#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/quorum/directory_ids.h"

namespace paddock::peer_identity {

class DirectoryTable {
 public:
  DirectoryTable(ServerId self, uint64_t directory) : self_(self), directory_(directory) {}

  const quorum::DirectoryIds& ids() const { return ids_; }
  // Whether ids() has changed since the last call.
  bool take_change() { return std::exchange(has_changed_, false); }

  // --- On a leader
  void begin_leading();
  void note_established(uint32_t epoch);
  void note_introduced(LinkId link, ServerId server, uint64_t directory);
  // Returns the links that need the table again.
  std::vector<LinkId> note_synchronizing(LinkId link);
  // The link has got UPTODATE. Returns true if it needs the table.
  bool note_active(LinkId link);
  void forget(LinkId link) { learners_.erase(link); }

  // --- On a learner
  void replace(quorum::DirectoryIds ids);
  // The leader of `epoch` has named its successor.
  void note_transfer(ServerId successor, uint32_t epoch);

 private:
  struct Learner {
    ServerId server;
    uint64_t directory = 0;
    bool has_copy = false;
  };

  bool record(ServerId server, uint64_t directory);

  const ServerId self_;
  const uint64_t directory_;
  quorum::DirectoryIds ids_;
  bool has_changed_ = false;
  std::map<LinkId, Learner> learners_;
  quorum::DirectoryIds inherited_;
  uint32_t inherited_epoch_ = 0;
};

}  // namespace paddock::peer_identity
