// Store: etcd's state as this server has applied it: the header, the index and the leases. It follows the
// transactions on the reserved subtree, and loads the subtree again, in slices, when the tree is replaced,
// when the header names another generation, or when a transaction does not fit what it holds.
//
// Owner: Service.
//
// Invariants
// 1. While it is ready, its applied content is a function of the subtree alone. Only the index may also have
//    compacted history that reads hold.
// 2. A subtree that it cannot read stops the etcd service, not the server. It tries again after the next
//    change of the subtree.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/txn/txn.h"
#include "server/etcd/budget.h"
#include "server/etcd/index.h"
#include "server/etcd/layout.h"
#include "server/etcd/lease_table.h"
#include "server/etcd/revision_holds.h"
#include "znode/reserved.h"
#include "znode/state.h"

namespace paddock::etcd {

class StoreObserver {
 public:
  // The store is about to stop being ready. Pointers into the index become invalid.
  virtual void unloading() = 0;
  virtual void loaded() = 0;
  // The others are called only while it is ready.
  // The sweep is about to remove or strip versions.
  virtual void before_sweep() = 0;
  virtual void key_changed(const Change& change) = 0;
  // Below Paths::auth(). No data: the node was deleted.
  virtual void node_changed(std::string_view path, std::optional<std::string_view> data) = 0;

 protected:
  ~StoreObserver() = default;
};

class Store {
 public:
  explicit Store(StoreObserver& observer) : observer_(observer) {}

  // --- The hooks of replica::FrontEnd. `state` must stay valid until close().
  void open(const znode::State& state);
  void close();
  void before(const txn::Txn& txn);
  void applied(const txn::Txn& txn);
  void data_moved(znode::NodeIndex node, const char* old_data);
  // Continues to load, or trims the log.
  void work(Budget& budget);
  bool has_work() const;

  bool is_ready() const { return stage_ == Stage::ready; }
  // Why the subtree cannot be served. Empty while the store is ready or loading.
  const std::string& problem() const { return problem_; }

  // --- These have a meaning only while it is ready. Without a root the store is empty.
  bool has_root() const { return has_root_; }
  const Header& header() const { return header_; }
  const Paths& paths() const { return paths_; }
  int64_t revision() const { return revision_; }
  // Where a read sees the applied state.
  Position position() const { return end_of(revision_); }
  int64_t size_bytes() const;    // as the quota counts it
  int64_t memory_bytes() const;  // an estimate, with the compacted history that is not yet removed
  const Index& index() const { return *index_; }
  Index& index() { return *index_; }
  const LeaseTable& leases() const { return leases_; }
  LeaseTable& leases() { return leases_; }
  const RevisionHolds& holds() const { return holds_; }
  RevisionHolds& holds() { return holds_; }
  // The compaction revision, or the lower one that a read holds.
  int64_t sweep_revision() const { return holds_.sweep_revision(header_.compact_revision); }

 private:
  enum class Stage : uint8_t { closed, stale, loading, ready, broken };
  using Kind = znode::ReservedChange::Kind;

  void unload(Stage stage);
  void fail(std::string_view path);
  void begin_load();
  void load(Budget& budget);
  void list_bucket(int64_t bucket, Budget& budget);
  void load_change(Position position);
  void load_lease();
  void finish_load();
  void continue_delayed_sweep(Budget& budget);

  bool is_following() const { return stage_ == Stage::loading || stage_ == Stage::ready; }
  bool is_loaded(Position position) const { return stage_ == Stage::ready || position <= loaded_; }
  // Each returns false if the store must be loaded again.
  bool prepare(const znode::ReservedChange& change);
  bool follow(const znode::ReservedChange& change);
  bool follow_header(std::string_view data);
  bool follow_log(const znode::ReservedChange& change, std::string_view name);
  bool follow_lease(const znode::ReservedChange& change, std::string_view name);
  std::optional<std::string_view> data_of(std::string_view path) const;

  StoreObserver& observer_;
  const znode::State* state_ = nullptr;
  Stage stage_ = Stage::closed;
  std::string problem_;

  bool has_root_ = false;
  Header header_;
  Paths paths_;
  int64_t revision_ = 1;
  std::unique_ptr<Index> index_ = std::make_unique<Index>();
  LeaseTable leases_;
  RevisionHolds holds_;
  std::vector<znode::ReservedChange> changes_;  // of the transaction between before() and applied()

  // While it is loading.
  std::vector<int64_t> buckets_;  // still to be listed, in descending order
  std::vector<Position> listed_;  // still to be loaded, in descending order
  std::deque<Position> created_;  // since the load began
  size_t arrived_ = 0;            // how many of those since the last slice
  Position loaded_ = 0;
  znode::NodeIndex next_lease_ = znode::kNoNode;
};

}  // namespace paddock::etcd
