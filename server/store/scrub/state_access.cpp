#include "server/store/scrub/state_access.h"

#include <chrono>
#include <thread>
#include <utility>

#include "znode/checkpoint/delta_codec.h"

namespace paddock::store {
namespace {

constexpr size_t kCopyStepBytes = 128 << 10;
constexpr size_t kCopyStepCells = 4096;
constexpr size_t kCopyPartBytes = 4 << 20;
constexpr std::chrono::seconds kFlushTimeout{10};
constexpr std::chrono::milliseconds kFlushPoll{2};

// A node keeps its index while it exists, so a walk by index finds every node that does not change.
bool copy_some_nodes(const znode::State& state, znode::NodeIndex& next, znode::Delta& part) {
  const znode::Tree& tree = state.tree();
  const size_t enough = part.bytes + kCopyStepBytes;
  for (size_t cells = 0; next < tree.index_end(); ++next, ++cells) {
    if (part.bytes >= enough || cells == kCopyStepCells) return false;
    if (!tree.is_live(next)) continue;
    const znode::AclId acl = tree.acl(next);
    const std::string_view list = acl == znode::kOpenAcl ? std::string_view() : state.acls().encoded(acl);
    part.add(znode::node_key(tree.path(next)),
             znode::encode_node_value(tree.persisted(next), list, tree.data(next)));
  }
  return true;
}

}  // namespace

void StateAccess::run(const std::function<void()>& task) {
  std::unique_lock lock(mutex_);
  if (is_closed_) return;
  task_ = &task;
  changed_.notify_all();
  lock.unlock();
  hooks_.wake();
  lock.lock();
  changed_.wait(lock, [this] { return task_ == nullptr; });
}

void StateAccess::serve() {
  std::unique_lock lock(mutex_);
  const std::function<void()>* const task = task_;
  if (task == nullptr) return;
  lock.unlock();
  (*task)();
  lock.lock();
  task_ = nullptr;
  changed_.notify_all();
}

void StateAccess::serve_until_closed() {
  while (!is_closed_) {
    serve();
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [this] { return task_ != nullptr || is_closed_; });
  }
}

void StateAccess::close() {
  const std::lock_guard lock(mutex_);
  is_closed_ = true;
  task_ = nullptr;
  changed_.notify_all();
}

Status StateAccess::use(const std::function<void(const znode::State&)>& task) {
  const znode::State* state = nullptr;
  run([&] {
    if (!checkpoint_.is_changing_base()) state = hooks_.state();
    if (state != nullptr) task(*state);
  });
  return state != nullptr ? ok_status() : make_fault("the data in memory is corrupt, or is being replaced");
}

Status StateAccess::check(size_t bytes, const std::function<bool(size_t)>& admit) {
  using Outcome = znode::StateCheck::Result;
  znode::StateCheck cursor;
  Outcome outcome = Outcome::running;
  while (outcome == Outcome::running) {
    const size_t before = cursor.checked_bytes();
    Status done = use([&](const znode::State&) { outcome = hooks_.check_state(cursor, bytes); });
    if (!done.ok()) return done;
    if (!admit(cursor.checked_bytes() - std::min(before, cursor.checked_bytes())))
      return make_fault("the verification was interrupted");
  }
  return outcome == Outcome::intact ? ok_status()
                                    : make_fault("the data in memory does not match its digest");
}

Status StateAccess::copy(const std::function<Status(znode::Delta)>& take) {
  znode::Delta part;
  Status done = use([&](const znode::State& state) {
    state.for_each_session([&](SessionId session, int32_t timeout_ms) {
      part.add(znode::session_key(session.value), znode::encode_session(timeout_ms));
    });
  });
  znode::NodeIndex next = znode::kRoot;
  bool is_complete = false;
  while (done.ok() && !is_complete) {
    done = use([&](const znode::State& state) { is_complete = copy_some_nodes(state, next, part); });
    if (done.ok() && (is_complete || part.bytes >= kCopyPartBytes)) done = take(std::exchange(part, {}));
  }
  return done;
}

Status StateAccess::flush() {
  uint64_t wanted = 0;
  Status done = use([&](const znode::State& state) {
    wanted = checkpoint_.added() + (state.delta_begun() ? 1 : 0) + (state.pending_delta_bytes() > 0 ? 1 : 0);
  });
  auto progressed = std::chrono::steady_clock::now();
  uint64_t progress = checkpoint_.progress();
  for (uint64_t written = 0; done.ok() && written < wanted;) {
    const auto now = std::chrono::steady_clock::now();
    if (now > progressed + kFlushTimeout) return make_fault("the checkpoint does not advance");
    bool is_building = false;
    done = use([&](const znode::State& state) {
      if (checkpoint_.added() < wanted) hooks_.advance_delta();
      is_building = checkpoint_.added() < wanted && state.delta_begun();
      const uint64_t before = std::exchange(written, checkpoint_.added() - checkpoint_.unwritten());
      const uint64_t earlier = std::exchange(progress, checkpoint_.progress());
      if (is_building || written > before || progress > earlier) progressed = now;
    });
    if (!is_building && written < wanted) std::this_thread::sleep_for(kFlushPoll);
  }
  return done;
}

Result<bool> StateAccess::flush_through(Zxid zxid) {
  if (checkpoint_.applied() >= zxid) return true;
  bool is_applied = false;
  Status done = use([&](const znode::State& state) {
    is_applied = state.last_applied() >= zxid;
    const bool is_stored =
        !state.delta_begun() && state.pending_delta_bytes() == 0 && checkpoint_.unwritten() == 0;
    if (!is_applied || !is_stored || checkpoint_.applied() >= zxid) return;
    // The transactions since the checkpoint have changed nothing, so no delta would ever cover them.
    znode::Delta empty;
    empty.applied = zxid;
    empty.checksum = state.checksum();
    checkpoint_.add(std::move(empty));
  });
  if (done.ok() && is_applied) done = flush();
  if (!done.ok()) return done.fault();
  return checkpoint_.applied() >= zxid;
}

}  // namespace paddock::store
