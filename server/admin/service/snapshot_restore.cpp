#include "server/admin/service/snapshot_restore.h"

#include <algorithm>
#include <boost/asio/post.hpp>
#include <filesystem>
#include <system_error>
#include <utility>

#include "server/etcd/transfer/restored_header.h"
#include "server/logging/logger.h"
#include "server/recovery/online_restore.h"
#include "server/replica/api/session_ids.h"
#include "server/store/directory/layout.h"
#include "server/store/java/java_snapshot_intake.h"
#include "server/store/space_budget.h"
#include "server/system/clock.h"
#include "server/system/process.h"
#include "server/system/room_left.h"
#include "znode/last_change.h"
#include "znode/reserved.h"

namespace paddock {
namespace {

constexpr int64_t kSpareBytes = 64 << 20;
constexpr uint64_t kBytesBetweenLooks = 8 << 20;
constexpr int64_t kNodeBytes = 150;  // beside name and data, in memory; about the same as in a log

int64_t size_of(const znode::State& state) {
  return state.tree().data_bytes() + kNodeBytes * static_cast<int64_t>(state.tree().node_count());
}

// etcd's values may exceed jute.maxbuffer, because they never pass the client port. Other nodes must not.
Status check_data_sizes(const znode::State& state, size_t max_buffer) {
  const znode::Tree& tree = state.tree();
  const znode::NodeIndex reserved = znode::find_reserved_root(tree, state.acls());
  for (std::vector<znode::NodeIndex> pending = {znode::kRoot}; !pending.empty();) {
    const znode::NodeIndex node = pending.back();
    pending.pop_back();
    if (tree.data(node).size() > max_buffer) {
      return make_fault("the node {:.200} has data of {} bytes, the limit is {} (jute.maxbuffer)",
                        tree.path(node), tree.data(node).size(), max_buffer);
    }
    if (node != znode::kRoot && tree.next_sibling(node) != znode::kNoNode)
      pending.push_back(tree.next_sibling(node));
    if (tree.first_child(node) != znode::kNoNode && node != reserved)
      pending.push_back(tree.first_child(node));
  }
  return ok_status();
}

std::shared_ptr<const znode::State> shared_remains(std::unique_ptr<znode::State> snapshot) {
  return {snapshot.release(), [](const znode::State* state) {
            delete state;
            trim_memory();  // what it took is more than the server will need again
          }};
}

const char* scope_name(SnapshotRestore::Scope scope) {
  if (scope == SnapshotRestore::Scope::all) return "all";
  return scope == SnapshotRestore::Scope::etcd ? "etcd" : "znodes";
}

}  // namespace

// On the HTTP server's thread until it is done.
class SnapshotRestore::Upload : public std::enable_shared_from_this<Upload> {
 public:
  using OnRead = std::function<void(std::shared_ptr<Upload>, Status)>;

  Upload(http::Chunks pieces, const znode::Options& options, int32_t max_buffer, Scope scope, OnRead on_read)
      : pieces_(std::move(pieces)),
        on_read_(std::move(on_read)),
        scope_(scope),
        max_buffer_(static_cast<size_t>(max_buffer)),
        intake_(options, static_cast<int32_t>(std::max(max_buffer_, options.max_txn_bytes))) {}

  void read_on() {
    pieces_([self = shared_from_this()](const http::Chunk& piece) { self->take(piece); });
  }
  store::JavaSnapshotIntake& intake() { return intake_; }
  std::unique_ptr<znode::State> take_state() { return std::move(state_); }
  etcd::BackupPuts take_puts() { return std::move(puts_); }
  int64_t changed_ms() const { return changed_ms_; }
  int64_t keyspace_bytes() const { return keyspace_bytes_; }

 private:
  void take(const http::Chunk& piece) {
    if (piece.broken) return end(make_fault("the upload of the snapshot was interrupted"));
    if (Status fed = intake_.feed(piece.bytes, piece.last); !fed) return end(std::move(fed));
    if (piece.last) {
      state_ = intake_.take_state();
      changed_ms_ = znode::last_change_ms(state_->tree());
      if (scope_ == Scope::all) puts_ = etcd::BackupPuts::of(*state_);
      return end(scope_ == Scope::etcd ? verify_keyspace() : check_data_sizes(*state_, max_buffer_));
    }
    if (intake_.bytes() >= look_at_) {
      look_at_ = intake_.bytes() + kBytesBetweenLooks;
      if (memory_left() < kSpareBytes)
        return end(make_fault("there is no memory left for it after {} bytes", intake_.bytes()));
    }
    read_on();
  }
  Status verify_keyspace() {
    const Result<int64_t> bytes = etcd::verify_keyspace(*state_);
    if (!bytes) return bytes.fault();
    keyspace_bytes_ = *bytes;
    return ok_status();
  }
  void end(Status read) {
    pieces_ = nullptr;
    std::exchange(on_read_, nullptr)(shared_from_this(), std::move(read));
  }

  http::Chunks pieces_;
  OnRead on_read_;
  const Scope scope_;
  const size_t max_buffer_;
  store::JavaSnapshotIntake intake_;
  std::unique_ptr<znode::State> state_;
  etcd::BackupPuts puts_;
  uint64_t look_at_ = kBytesBetweenLooks;
  int64_t changed_ms_ = 0;
  int64_t keyspace_bytes_ = 0;  // only for Scope::etcd
};

SnapshotRestore::SnapshotRestore(boost::asio::io_context& io, replica::Replica& replica, int32_t max_buffer,
                                 std::vector<std::string> directories, std::function<void()> step)
    : io_(io),
      replica_(replica),
      max_buffer_(max_buffer),
      directories_(std::move(directories)),
      step_(std::move(step)) {}

bool SnapshotRestore::begin(http::Chunks upload, const Order& order, OnDone on_done) {
  if (on_done_) return false;
  order_ = order;
  on_done_ = std::move(on_done);
  began_ms_ = now().monotonic.ms();
  if (Status there = find_own_files(); !there) {
    tell({there.fault(), nullptr});
    return true;
  }
  std::make_shared<Upload>(std::move(upload), replica_.state().options(), max_buffer_, order.scope,
                           [this](std::shared_ptr<Upload> read, Status status) {
                             boost::asio::post(
                                 io_, [this, read = std::move(read), status = std::move(status)]() mutable {
                                   take(std::move(read), status);
                                 });
                           })
      ->read_on();
  return true;
}

// ZooKeeper's guide has them moved away before, for its servers go on without.
Status SnapshotRestore::find_own_files() const {
  for (const std::string& directory : directories_) {
    const std::string own = store::kFormatFile.in(store::DataDirs{directory}.store().data);
    if (std::error_code ignored; !std::filesystem::exists(own, ignored)) {
      return make_fault(
          "{} is missing: put back the files that were in {} when the server was started, and restore again",
          own, directory);
    }
  }
  return ok_status();
}

void SnapshotRestore::take(std::shared_ptr<Upload> upload, const Status& read) {
  if (!read) return tell({read.fault(), std::move(upload)});
  store::JavaSnapshotIntake& intake = upload->intake();
  std::unique_ptr<znode::State> wanted = upload->take_state();
  const int64_t unchanged_ms = upload->changed_ms() > 0 ? now().wall.ms - upload->changed_ms() : 0;
  const etcd::RevisionBump bump{order_.age_ms.value_or(unchanged_ms), order_.extra_revisions};
  if (Status possible = check(*wanted, bump, upload->keyspace_bytes()); !possible)
    return tell({possible.fault(), shared_remains(std::move(wanted))});
  if (intake.is_fuzzy()) {
    logging::warn("restore", {{"remark",
                               "the snapshot was taken while transactions were being applied, and may "
                               "contain some of them only in part"}});
  }
  logging::info("restore_begins", {{"nodes", wanted->tree().node_count()},
                                   {"bytes", intake.bytes()},
                                   {"newest", logging::hex(intake.newest().value)},
                                   {"scope", logging::word(scope_name(order_.scope))}});
  if (order_.scope == Scope::etcd) return restore_keyspace(std::move(wanted), bump);
  const bool is_live_partial = replica_.state().has_session(replica::kRestoring);
  replica::RestoreOptions options = recovery::restore_options({.has_etcd = order_.scope == Scope::all,
                                                               .bump = bump,
                                                               .puts = upload->take_puts(),
                                                               .keyspaces = keyspaces_,
                                                               .is_live_partial = is_live_partial,
                                                               .clock = [] { return now().wall; }});
  const bool begun = replica_.restore(std::move(wanted), intake.newest(), std::move(options));
  PADDOCK_CHECK(begun, "the replica restores two snapshots at once");
  step_();
}

// The replica is in the middle of a batch when the etcd service completes a request.
void SnapshotRestore::restore_keyspace(std::unique_ptr<znode::State> wanted, const etcd::RevisionBump& bump) {
  std::shared_ptr<const znode::State> snapshot = shared_remains(std::move(wanted));
  const znode::State& state = *snapshot;
  keyspaces_->begin(
      state, bump, [this, snapshot = std::move(snapshot)](const Result<int64_t>& revision) mutable {
        Outcome outcome{replica_.state().last_applied(), std::move(snapshot)};
        if (revision) {
          outcome.revision = *revision;
        } else {
          outcome.restored = revision.fault();
        }
        boost::asio::post(io_, [this, outcome = std::move(outcome)]() mutable { tell(std::move(outcome)); });
      });
  step_();
}

Status SnapshotRestore::check(const znode::State& wanted, const etcd::RevisionBump& bump,
                              int64_t keyspace_bytes) const {
  const znode::State& live = replica_.state();
  if (Status fits = etcd::check_bump(etcd::current_revision(wanted), etcd::current_revision(live), bump);
      !fits)
    return fits;
  if (order_.scope != Scope::etcd) return find_room(size_of(live), size_of(wanted));
  if (znode::find_reserved_root(live.tree(), live.acls()) == znode::kNoNode)
    return make_fault("no server serves the etcd API; set paddock.etcd.port and restart the servers");
  // The present keyspace stays until the restored one is complete.
  return find_room(0, keyspace_bytes);
}

// The log gets both, what is removed and what is made, and the checkpoint follows it.
Status SnapshotRestore::find_room(int64_t replaced_bytes, int64_t coming_bytes) const {
  const int64_t memory = std::max<int64_t>(0, coming_bytes - replaced_bytes) + kSpareBytes;
  if (memory_left() < memory)
    return make_fault("its tree needs {} MiB more memory than is available", (memory - memory_left()) >> 20);
  const uint64_t disk = store::kRestoreNeed.bytes(static_cast<uint64_t>(replaced_bytes + coming_bytes));
  for (const std::string& directory : directories_) {
    if (const store::FreeBytes free = disk_left(directory); free && *free < disk)
      return make_fault("it takes up to {} MiB in {}, but only {} MiB are free", disk >> 20, directory,
                        *free >> 20);
  }
  return ok_status();
}

void SnapshotRestore::finish(replica::Restored restored) {
  std::shared_ptr<const znode::State> remains = shared_remains(std::move(restored.snapshot));
  if (!restored.fault.empty()) return tell({Fault{std::move(restored.fault)}, std::move(remains)});
  tell({restored.zxid, std::move(remains)});
}

void SnapshotRestore::tell(Outcome outcome) {
  const int64_t ms = now().monotonic.ms() - began_ms_;
  if (outcome.restored) {
    counters_.times_ms.add(ms);
    logging::info("restored", {{"zxid", logging::hex(outcome.restored->value)}, {"ms", ms}});
  } else {
    ++counters_.failed;
    logging::warn("not_restored", {{"reason", outcome.restored.fault().message}});
  }
  std::exchange(on_done_, nullptr)(std::move(outcome));
}

}  // namespace paddock
