#include "server/etcd/transfer/keyspace_restore.h"

#include <algorithm>
#include <deque>
#include <utility>

#include "protocol/base/check.h"
#include "protocol/jute/codec.h"
#include "protocol/jute/endian.h"

namespace paddock::etcd {
namespace {

// One batch becomes one transaction, which must not hold up the servers' other clients for long.
constexpr size_t kRestoreBatchBytes = 256 << 10;
constexpr size_t kRestoredNodeBytes = 256;  // in a transaction, beside the data
constexpr int kMaxRestoreFailures = 10;
constexpr size_t kMaxHeldKeyBytes = 16 << 20;

class IdleObserver final : public StoreObserver {
  void unloading() override {}
  void loaded() override {}
  void before_sweep() override {}
  void key_changed(const Change& /*change*/) override {}
  void node_changed(std::string_view /*path*/, std::optional<std::string_view> /*data*/) override {}
};

// The next node below `top`, a parent before its children, or kNoNode.
znode::NodeIndex next_below(const znode::Tree& tree, znode::NodeIndex top, znode::NodeIndex node) {
  znode::NodeIndex next = tree.first_child(node);
  for (; next == znode::kNoNode && node != top; node = tree.parent(node)) next = tree.next_sibling(node);
  return next;
}

std::string restore_failure_text(const Outcome& failure) {
  if (failure.error == kImportUnknown) return "the leader has changed";
  if (failure.error == kImportReplaced) return "another restore or import has replaced this one";
  if (failure.error == Error::no_space)
    return "the leader is short of memory (paddock.maxMemoryMiB), or the disks are full";
  if (failure.error == Error::request_too_large)
    return "a key does not fit into a transaction; raise jute.maxbuffer on all servers";
  return failure.message.empty() ? std::string(text_of(failure.error)) : failure.message;
}

}  // namespace

Result<int64_t> verify_keyspace(const znode::State& snapshot) {
  if (znode::find_reserved_root(snapshot.tree(), snapshot.acls()) == znode::kNoNode)
    return make_fault("the snapshot has no etcd keyspace");
  IdleObserver observer;
  Store store(observer);
  store.open(snapshot);
  Budget budget = Budget::unlimited();
  store.work(budget);
  if (!store.is_ready()) return make_fault("the snapshot's etcd keyspace is unusable: {}", store.problem());
  return store.memory_bytes();
}

void KeyspaceRestore::begin(const znode::State& snapshot, const RevisionBump& bump, Done done) {
  PADDOCK_CHECK(!done_, "a restore of the keyspace begins while another one is running");
  snapshot_ = &snapshot;
  bump_ = bump;
  done_ = std::move(done);
  header_ = read_header(snapshot).value_or(Header{});
  failures_ = 0;
  attempt();
}

void KeyspaceRestore::unloading() {
  if (!host_.replica().server().is_restoring) return;
  const auto ttl_s_of = [this](int64_t id) {
    const Lease* lease = host_.store().leases().find(id);
    return lease == nullptr ? 0 : lease->record.ttl_s;
  };
  held_keys_.emplace(host_.store().index(), ttl_s_of, kMaxHeldKeyBytes);
}

void KeyspaceRestore::attempt() {
  id_ = jute::load_long(host_.options().secure_random(sizeof(id_)).data()) & INT64_MAX;
  const znode::Tree& tree = snapshot_->tree();
  const znode::NodeIndex top = tree.find(Paths(header_.generation).generation());
  next_ = top == znode::kNoNode ? znode::kNoNode : tree.first_child(top);
  is_committing_ = false;
  send({RestoreRequest::begin, id_});
}

void KeyspaceRestore::send(const RestoreRequest& request) {
  host_.propose(kRestoreOperation, {}, jute::encoded(request), [this](const Outcome& outcome) {
    if (outcome.error != Error::ok) return recover(outcome);
    is_committing_ ? finish(current_revision(host_.replica().state())) : send_next();
  });
}

void KeyspaceRestore::send_next() {
  const znode::Tree& tree = snapshot_->tree();
  const Paths paths(header_.generation);
  const znode::NodeIndex top = tree.find(paths.generation());
  const size_t limit = std::min(kRestoreBatchBytes, host_.replica().max_request_bytes() / 2);
  RestoreRequest request{RestoreRequest::add, id_};
  std::deque<std::string> names;
  std::deque<std::string> leases;
  for (size_t bytes = 0; next_ != znode::kNoNode; next_ = next_below(tree, top, next_)) {
    const std::string path = tree.path(next_);
    if (path == paths.log() || path == paths.leases() || path == paths.auth()) continue;  // made by `begin`
    bytes += tree.data(next_).size() + kRestoredNodeBytes;
    if (bytes > limit && !names.empty()) break;
    jute::Buffer data = tree.data(next_);
    if (path.starts_with(paths.leases()))
      data = leases.emplace_back(finalized_lease(data.view(), header_.lease_clock_ms));
    request.nodes.items.push_back({names.emplace_back(path.substr(paths.generation().size())), data});
  }
  if (!names.empty()) return send(request);
  is_committing_ = true;
  send({.step = RestoreRequest::commit,
        .id = id_,
        .revision = current_revision(*snapshot_),
        .lease_clock_ms = header_.lease_clock_ms,
        .age_ms = bump_.age_ms,
        .extra = bump_.extra});
}

void KeyspaceRestore::recover(const Outcome& failure) {
  if (has_committed()) return finish(current_revision(host_.replica().state()));
  const bool may_pass = failure.error == kImportUnknown ||
                        (code_of(failure.error) == GrpcCode::unavailable && failure.message.empty());
  if (!may_pass || ++failures_ == kMaxRestoreFailures) {
    const char* const effect = may_pass && is_committing_
                                   ? "it is not known whether the keyspace was replaced, so restore again"
                                   : "the keyspace is unchanged";
    return finish(make_fault("{}; {}", restore_failure_text(failure), effect));
  }
  host_.after_read_round([this](const Outcome& round) {
    round.error != Error::ok || has_committed() ? recover(round) : attempt();
  });
}

// The leader stores the id in the node of the generation.
bool KeyspaceRestore::has_committed() const {
  const znode::State& state = host_.replica().state();
  const std::optional<Header> header = read_header(state);
  if (!is_committing_ || !header) return false;
  const znode::NodeIndex live = state.tree().find(Paths(header->generation).generation());
  return live != znode::kNoNode && state.tree().data(live).view() == std::to_string(id_);
}

void KeyspaceRestore::finish(Result<int64_t> result) {
  snapshot_ = nullptr;
  std::exchange(done_, nullptr)(std::move(result));
}

}  // namespace paddock::etcd
