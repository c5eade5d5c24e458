#include "client/recipes/barrier.h"

#include <algorithm>

#include "client/helpers.h"
#include "client/pipelined_reads.h"
#include "client/recipes/naming.h"
#include "client/recipes/own_node.h"
#include "client/recipes/watch_end.h"
#include "protocol/base/paths.h"

namespace paddock::recipes {
namespace {

using client::Children;
using client::Created;
using client::Event;
using client::Stat;

constexpr std::string_view kReady = "ready";

// Watches a node: told whether it is there, and woken when that changes.
class Presence {
 public:
  Presence(ClientPtr zk, std::string path) : zk_(zk), path_(path), wake_(zk->executor()) {
    events_ = own_watches(zk, path, [this](const Event& event) {
      appeared_ |= event.type == client::EventType::created;
      wake_.notify();
    });
    states_ = zk->listen_state([this](const client::ConnectionState&) { wake_.notify(); });
  }
  // ok, no_node, or why it cannot be told. Leaves a watch.
  Async<Outcome<Stat>> look(Limits limits) {
    const auto exists = [zk = zk_, path = path_, limits] {
      return zk->under(limits).async_exists(path, true, use_awaitable);
    };
    co_return co_await client::retried(exists);
  }
  Async<bool> wait(Limits limits) { return wake_.wait(std::move(limits)); }
  // It has been there since we watch, if only for a moment.
  bool appeared() const { return appeared_; }

 private:
  const ClientPtr zk_;
  const std::string path_;
  client::Wakeup wake_;
  bool appeared_ = false;
  client::Subscription events_;
  client::Subscription states_;
};

Async<Outcome<Nothing>> until_gone(ClientPtr zk, std::string path, Limits limits) {
  Presence node(zk, path);
  for (;;) {
    const ErrorCode err = co_await watch_end(zk, path, limits);
    if (err == ErrorCode::no_node) co_return Outcome<Nothing>{};
    const bool passing = err == ErrorCode::ok || (err == ErrorCode::session_expired && !zk->ended());
    if (!passing) co_return Outcome<Nothing>{err, {}, limits.cause()};
    if (err != ErrorCode::ok) continue;
    const bool notified = co_await node.wait(limits);
    if (!notified) co_return Outcome<Nothing>{ErrorCode::operation_timeout, {}, limits.cause()};
  }
}

// All members but `ready`, in the order of their names.
Async<Outcome<Children>> members_of(ClientPtr zk, std::string path, Limits limits) {
  const auto list = [zk, path, limits] {
    return zk->under(limits).async_children(path, false, use_awaitable);
  };
  Outcome<Children> children = co_await client::retried(list);
  std::vector<std::string>& names = children.value.names;
  std::erase(names, kReady);
  std::sort(names.begin(), names.end());
  if (children.err == ErrorCode::no_node) children.err = ErrorCode::ok;
  co_return children;
}

Async<Outcome<Stat>> stat_of(ClientPtr zk, std::string path, Limits limits) {
  const auto exists = [zk, path, limits] {
    return zk->under(limits).async_exists(path, false, use_awaitable);
  };
  co_return co_await client::retried(exists);
}

Async<ErrorCode> become_member(ClientPtr zk, std::string path, std::string data, Parents parents,
                               Limits limits) {
  const auto create = [zk, path, data, limits] {
    const client::CreateOptions options(client::CreateMode::ephemeral);
    return zk->under(limits).async_create(path, data, options, use_awaitable);
  };
  const std::string directory = path.substr(0, path.rfind('/'));
  for (;;) {
    const Outcome<Created> created = co_await client::retried(create);
    if (created) co_return ErrorCode::ok;
    if (created.err == ErrorCode::no_node) {
      const Outcome<Nothing> above =
          co_await client::ensure_levels(zk, directory, parent_mode(parents), parent_levels(parents), limits);
      if (!above) co_return above.err;
      continue;
    }
    if (created.err == ErrorCode::session_expired && !zk->ended()) continue;
    if (created.err != ErrorCode::node_exists) co_return created.err;
    // Ours by its name: of a lost reply, or of an older session.
    const Outcome<Stat> stat = co_await stat_of(zk, path, limits);
    if (stat.err == ErrorCode::operation_timeout) co_return stat.err;
    if (stat && stat.value.ephemeral_owner == zk->session_id().value) co_return ErrorCode::ok;
    if (stat) co_await zk->under(limits).async_remove(path, -1, use_awaitable);
  }
}

// Only as a member: all others may have come, gone and closed the barrier since we have seen them, unless
// they had to wait for us. session_expired: we are none any more.
Async<ErrorCode> open(ClientPtr zk, std::string own, std::string ready, Limits limits) {
  client::Transaction together;
  together.check(own, -1);
  together.create(ready, "");
  const auto commit = [zk, together, limits] {
    return zk->under(limits).async_commit(together, use_awaitable);
  };
  const Outcome<client::TransactionResults> done = co_await client::retried(commit);
  if (done.err == ErrorCode::node_exists) co_return ErrorCode::ok;
  co_return done.err == ErrorCode::no_node ? ErrorCode::session_expired : done.err;
}

// Deletes the `ready` that was created at `czxid`, and not that of a later round.
Async<Outcome<Nothing>> close(ClientPtr zk, std::string ready, int64_t czxid, Limits limits) {
  const auto work = [zk, ready, czxid](std::stop_token abandoned) -> Async<Outcome<Nothing>> {
    const IsMeant is_meant = [&](const Stat& now) {
      return now.czxid == czxid && !abandoned.stop_requested();
    };
    const ErrorCode err = co_await drop_node(zk, ready, is_meant);
    co_return Outcome<Nothing>{err, {}};
  };
  return client::abandonable<Nothing>(zk, limits, work);
}

// Deletes a `ready` that has no members. The next round cannot open meanwhile, because the caller has not
// joined it yet. Errors other than a limit appear again in the requests that follow.
Async<bool> close_abandoned_round(ClientPtr zk, std::string path, Limits limits) {
  const std::string ready_path = child_path(path, kReady);
  const Outcome<Stat> ready = co_await stat_of(zk, ready_path, limits);
  if (!ready) co_return ready.err != ErrorCode::operation_timeout;
  const Outcome<Stat> directory = co_await stat_of(zk, path, limits);
  if (!directory || directory.value.num_children > 1) co_return directory.err != ErrorCode::operation_timeout;
  const Outcome<Nothing> closed = co_await close(zk, ready_path, ready.value.czxid, limits);
  co_return closed.err != ErrorCode::operation_timeout;
}

}  // namespace

// One member's part in one round. Each round has a new node, so a late deletion cannot hit the next one.
struct DoubleBarrier::Round {
  // Gives up the node unless the call succeeds, also if Asio cancels the coroutine.
  struct Attempt {
    explicit Attempt(std::shared_ptr<Round> of) : round(std::move(of)) {}
    ~Attempt() {
      if (!succeeded) round->give_up();
    }
    const std::shared_ptr<Round> round;
    bool succeeded = false;
  };

  Round(ClientPtr client, const std::string& directory)
      : zk(std::move(client)), path(directory), name(client::make_guid()), own(child_path(path, name)) {}
  ~Round() { give_up(); }

  // Any thread. The deletion follows a creation that may still be in flight.
  void give_up() {
    if (!std::exchange(has_node, false)) return;
    boost::asio::post(zk->executor(), [zk = zk, own = own] { client::remove_later(zk, own); });
  }

  Async<Outcome<Nothing>> remove_node(Limits limits) {
    if (!has_node) co_return Outcome<Nothing>{};
    const auto remove = [&] { return zk->under(limits).async_remove(own, -1, use_awaitable); };
    Outcome<Nothing> removed = co_await client::retried(remove);
    if (removed.err == ErrorCode::no_node) removed.err = ErrorCode::ok;
    has_node = !removed;
    co_return removed;
  }

  // The members of this round that have not left. Faster ones may have joined the next round already.
  Async<Outcome<std::vector<std::string>>> remaining(Limits limits) {
    using Names = std::vector<std::string>;
    Outcome<Children> present = co_await members_of(zk, path, limits);
    if (!present) co_return Outcome<Names>{present.err, {}};
    const Outcome<Stat> ready = co_await stat_of(zk, child_path(path, kReady), limits);
    if (!ready && ready.err != ErrorCode::no_node) co_return Outcome<Names>{ready.err, {}};
    // A member that has not entered waits for the round that it finds.
    const bool is_first_look = !std::exchange(is_known, true);
    if (is_first_look) ready_czxid = ready.value.czxid;
    is_open = ready && ready.value.czxid == ready_czxid;
    if (is_open || is_first_look) last_czxid = present.value.stat.pzxid;
    if (present.value.stat.pzxid <= last_czxid)
      co_return Outcome<Names>{ErrorCode::ok, std::move(present.value.names)};
    Names paths;
    for (const std::string& member : present.value.names) paths.push_back(child_path(path, member));
    const client::ReadResults<Stat> stats = co_await client::stat_each(zk, paths, limits);
    Outcome<Names> members{stats.err, {}};
    for (size_t i = 0; i < stats.value.size(); ++i) {
      const bool has_left =
          stats.value[i].err == ErrorCode::no_node || stats.value[i].value.czxid > last_czxid;
      if (!has_left) members.value.push_back(present.value.names[i]);
    }
    co_return members;
  }

  const ClientPtr zk;
  const std::string path;
  const std::string name;
  const std::string own;
  bool has_node = false;
  bool is_known = false;    // the next two are set
  int64_t ready_czxid = 0;  // 0 if it was gone at once: kazoo deletes it when its first member leaves
  int64_t last_czxid = 0;   // no member of this round has a newer node
  bool is_open = false;     // remaining() found that `ready`
};

Barrier::Barrier(ClientPtr zk, std::string path) : zk_(std::move(zk)), path_(std::move(path)) {}

Async<Outcome<Nothing>> Barrier::raise(Limits limits) {
  return client::ensure_path(zk_, path_, std::move(limits));
}

Async<Outcome<Nothing>> Barrier::lower(Limits limits) {
  const auto remove = [zk = zk_, path = path_, limits] {
    return zk->under(limits).async_remove(path, -1, use_awaitable);
  };
  const Outcome<Nothing> removed = co_await client::retried(remove);
  co_return removed.err == ErrorCode::no_node ? Outcome<Nothing>{} : removed;
}

Async<Outcome<Nothing>> Barrier::wait(Limits limits) {
  return until_gone(zk_, path_, std::move(limits));
}

DoubleBarrier::DoubleBarrier(ClientPtr zk, std::string path, int32_t members, std::string identifier,
                             Parents parents)
    : zk_(std::move(zk)),
      path_(std::move(path)),
      members_(static_cast<size_t>(members)),
      identifier_(std::move(identifier)),
      parents_(parents) {}

Async<Outcome<Nothing>> DoubleBarrier::enter(Limits limits) {
  zk_->thread_check().require("DoubleBarrier::enter");
  const auto failed = [&](ErrorCode err) { return Outcome<Nothing>{err, {}, limits.cause()}; };
  if (!round_ || !round_->has_node) {
    const bool in_time = co_await close_abandoned_round(zk_, path_, limits);
    if (!in_time) co_return failed(ErrorCode::operation_timeout);
    round_ = std::make_shared<Round>(zk_, path_);
  }
  Round::Attempt attempt(round_);
  Round& round = *attempt.round;
  round.has_node = true;
  const ErrorCode joined = co_await become_member(zk_, round.own, identifier_, parents_, limits);
  if (joined != ErrorCode::ok) co_return failed(joined);
  const SessionId session = zk_->session_id();
  const std::string ready_path = child_path(path_, kReady);
  Presence ready(zk_, ready_path);
  for (bool opened = false;;) {
    const Outcome<Stat> found = co_await ready.look(limits);
    if (zk_->session_id() != session) co_return failed(ErrorCode::session_expired);
    if (!found && found.err != ErrorCode::no_node) co_return failed(found.err);
    const Outcome<Children> present = co_await members_of(zk_, path_, limits);
    if (!present) co_return failed(present.err);
    if (found || opened) {
      round.is_known = attempt.succeeded = true;
      round.ready_czxid = found.value.czxid;
      round.last_czxid = present.value.stat.pzxid;
      co_return Outcome<Nothing>{};
    }
    if (!ready.appeared() && present.value.names.size() >= members_) {
      const ErrorCode err = co_await open(zk_, round.own, ready_path, limits);
      if (err != ErrorCode::ok) co_return failed(err);
      opened = true;
      continue;
    }
    if (!ready.appeared()) {
      const bool notified = co_await ready.wait(limits);
      if (!notified) co_return failed(ErrorCode::operation_timeout);
    }
    opened = ready.appeared();
  }
}

// The lowest waits for the highest, all others go and wait for the lowest: each departure wakes one.
Async<Outcome<Nothing>> DoubleBarrier::leave(Limits limits) {
  zk_->thread_check().require("DoubleBarrier::leave");
  if (!round_) round_ = std::make_shared<Round>(zk_, path_);
  const Round::Attempt attempt(round_);
  Round& round = *attempt.round;
  for (;;) {
    const auto present = co_await round.remaining(limits);
    if (present.err == ErrorCode::session_expired && !zk_->ended()) continue;
    if (!present) co_return Outcome<Nothing>{present.err, {}, limits.cause()};
    const std::vector<std::string>& names = present.value;
    const bool lowest = !names.empty() && names.front() == round.name;
    const bool last = names.size() == (lowest ? 1U : 0U);
    if (last || !lowest) {
      const Outcome<Nothing> removed = co_await round.remove_node(limits);
      if (removed.err == ErrorCode::session_expired && !zk_->ended()) continue;
      if (!removed) co_return removed;
    }
    if (last && !round.is_open) co_return Outcome<Nothing>{};
    // Not earlier, because a member may still be entering. Not later, because the next round would find it.
    if (last) co_return co_await close(zk_, child_path(path_, kReady), round.ready_czxid, limits);
    const std::string awaited = child_path(path_, lowest ? names.back() : names.front());
    const Outcome<Nothing> gone = co_await until_gone(zk_, awaited, limits);
    if (!gone) co_return gone;
  }
}

}  // namespace paddock::recipes
