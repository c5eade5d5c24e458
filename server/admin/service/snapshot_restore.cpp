#include "server/admin/service/snapshot_restore.h"

#include <algorithm>
#include <boost/asio/post.hpp>
#include <filesystem>
#include <system_error>
#include <utility>

#include "server/etcd/transfer/restored_header.h"
#include "server/logging/logger.h"
#include "server/store/java/java_snapshot_intake.h"
#include "server/system/clock.h"
#include "server/system/process.h"
#include "server/system/room_left.h"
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

}  // namespace

// On the HTTP server's thread until it is done.
class SnapshotRestore::Upload : public std::enable_shared_from_this<Upload> {
 public:
  using OnRead = std::function<void(std::shared_ptr<Upload>, Status)>;

  Upload(http::Chunks pieces, const znode::Options& options, int32_t max_buffer, OnRead on_read)
      : pieces_(std::move(pieces)),
        on_read_(std::move(on_read)),
        max_buffer_(static_cast<size_t>(max_buffer)),
        intake_(options, static_cast<int32_t>(std::max(max_buffer_, options.max_txn_bytes))) {}

  void read_on() {
    pieces_([self = shared_from_this()](const http::Chunk& piece) { self->take(piece); });
  }
  store::JavaSnapshotIntake& intake() { return intake_; }
  std::unique_ptr<znode::State> take_state() { return std::move(state_); }

 private:
  void take(const http::Chunk& piece) {
    if (piece.broken) return end(make_fault("the snapshot did not come to its end"));
    if (Status fed = intake_.feed(piece.bytes, piece.last); !fed) return end(std::move(fed));
    if (piece.last) {
      state_ = intake_.take_state();
      return end(check_data_sizes(*state_, max_buffer_));
    }
    if (intake_.bytes() >= look_at_) {
      look_at_ = intake_.bytes() + kBytesBetweenLooks;
      if (memory_left() < kSpareBytes)
        return end(make_fault("there is no memory left for it after {} bytes", intake_.bytes()));
    }
    read_on();
  }
  void end(Status read) {
    pieces_ = nullptr;
    std::exchange(on_read_, nullptr)(shared_from_this(), std::move(read));
  }

  http::Chunks pieces_;
  OnRead on_read_;
  const size_t max_buffer_;
  store::JavaSnapshotIntake intake_;
  std::unique_ptr<znode::State> state_;
  uint64_t look_at_ = kBytesBetweenLooks;
};

SnapshotRestore::SnapshotRestore(boost::asio::io_context& io, replica::Replica& replica, int32_t max_buffer,
                                 std::vector<std::string> directories, std::function<void()> step)
    : io_(io),
      replica_(replica),
      max_buffer_(max_buffer),
      directories_(std::move(directories)),
      step_(std::move(step)) {}

bool SnapshotRestore::begin(http::Chunks upload, OnDone on_done) {
  if (on_done_) return false;
  on_done_ = std::move(on_done);
  began_ms_ = now().monotonic.ms();
  if (Status there = find_own_files(); !there) {
    tell({there.fault(), nullptr});
    return true;
  }
  std::make_shared<Upload>(std::move(upload), replica_.state().options(), max_buffer_,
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
    const std::string own = directory + "/paddock/FORMAT";
    if (std::error_code ignored; !std::filesystem::exists(own, ignored)) {
      return make_fault("{} is gone: put back what was in {} when the server was started, and restore again",
                        own, directory);
    }
  }
  return ok_status();
}

void SnapshotRestore::take(std::shared_ptr<Upload> upload, const Status& read) {
  if (!read) return tell({read.fault(), std::move(upload)});
  store::JavaSnapshotIntake& intake = upload->intake();
  std::unique_ptr<znode::State> wanted = upload->take_state();
  if (Status room = find_room(*wanted); !room)
    return tell({room.fault(), std::shared_ptr<const znode::State>(std::move(wanted))});
  if (intake.is_fuzzy()) {
    logging::warn(
        "restore",
        {{"remark", "the snapshot was taken while transactions went on, and may hold a part of some"}});
  }
  logging::info("restore_begins", {{"nodes", wanted->tree().node_count()},
                                   {"bytes", intake.bytes()},
                                   {"newest", logging::hex(intake.newest().value)}});
  const bool begun = replica_.restore(std::move(wanted), intake.newest(), etcd::restored_header);
  PADDOCK_CHECK(begun, "the replica restores two snapshots at once");
  step_();
}

// The log gets both, what is removed and what is made, and the checkpoint follows it.
Status SnapshotRestore::find_room(const znode::State& wanted) const {
  const int64_t present = size_of(replica_.state());
  const int64_t coming = size_of(wanted);
  const int64_t memory = std::max<int64_t>(0, coming - present) + kSpareBytes;
  if (memory_left() < memory)
    return make_fault("its tree takes {} MiB of memory more than there are", (memory - memory_left()) >> 20);
  const int64_t disk = 2 * (present + coming) + kSpareBytes;
  for (const std::string& directory : directories_) {
    if (disk_left(directory) < disk)
      return make_fault("it takes up to {} MiB in {}, and {} are free", disk >> 20, directory,
                        disk_left(directory) >> 20);
  }
  return ok_status();
}

void SnapshotRestore::finish(replica::Restored restored) {
  std::shared_ptr<const znode::State> remains(restored.snapshot.release(), [](const znode::State* state) {
    delete state;
    trim_memory();  // what it took is more than the server will need again
  });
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
