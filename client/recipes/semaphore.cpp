#include "client/recipes/semaphore.h"

#include <algorithm>

#include "client/helpers.h"
#include "client/pipelined_reads.h"
#include "client/recipes/background.h"
#include "client/recipes/line.h"
#include "client/recipes/session_heartbeat.h"
#include "client/recipes/watch_end.h"
#include "protocol/base/paths.h"
#include "protocol/client/sequence_end.h"

namespace paddock::recipes {
namespace {

using client::Children;
using client::Created;
using client::NodeData;

// One attempt at a lease.
struct Request {
  std::string guard;   // the lock under which leases are handed out
  std::string leases;  // the directory of the leases
  Naming naming;
  Parents parents;
  size_t most;
  std::string identifier;
  LossPolicy lost_when;
  bool patient;
  std::function<void()> on_blocked;
  std::function<void()> on_full;

  // Curator's two directories are below the semaphore's path.
  size_t own_levels() const { return naming == Naming::curator ? 2 : 1; }
};

// kazoo's node holds the number of leases; who comes first writes it.
Async<ErrorCode> agree(ClientPtr zk, Request request) {
  const std::string wanted = std::to_string(request.most);
  const client::Change write = [wanted](const NodeData& node) {
    return node.data.empty() ? std::optional<std::string>(wanted) : std::nullopt;
  };
  for (;;) {
    const Outcome<NodeData> node = co_await client::update(zk, request.leases, write);
    if (node.err == ErrorCode::no_node) {
      const Outcome<Nothing> made = co_await client::ensure_levels(
          zk, request.leases, parent_mode(request.parents), parent_levels(request.parents));
      if (!made) co_return made.err;
      continue;
    }
    // Writing the same twice does no harm.
    const bool again = node.err == ErrorCode::connection_loss || node.err == ErrorCode::session_expired;
    if (again && !zk->ended()) continue;
    if (!node) co_return node.err;
    co_return node.value.data == wanted ? ErrorCode::ok : ErrorCode::bad_version;
  }
}

Async<Outcome<Created>> make_lease(ClientPtr zk, Request request) {
  const bool kazoo = request.naming != Naming::curator;
  // Leases are only counted, so they need no distinct numbers.
  const std::string guid = client::with_czxid_order_mark(client::make_guid());
  const NodeName name = kazoo ? NodeName{guid, ""} : make_name(Naming::curator, Claim::lease, guid);
  client::ProtectedNode node;
  node.directory = request.leases;
  node.prefix = name.prefix;
  node.rest = name.rest;
  node.data = request.identifier;
  node.options.mode = kazoo ? client::CreateMode::ephemeral : client::CreateMode::ephemeral_sequential;
  node.parent_mode = parent_mode(request.parents, request.naming);
  node.parent_levels = parent_levels(request.parents, request.own_levels());
  return client::create_protected(zk, node);
}

// Under the guard nobody else hands out leases, so a lease that is free now is ours.
Async<Outcome<Hold>> lease_under_guard(ClientPtr zk, Request request, Hold guard, std::stop_token stop) {
  client::Wakeup wake(zk->executor());
  const auto changes = own_watches(zk, request.leases, wake);
  const auto states =
      zk->listen_state([notify = wake.notifier()](const client::ConnectionState&) { notify(); });
  const Limits limits(Deadline::never(), stop);
  const auto list = [zk, limits, request] {
    return zk->under(limits).async_children(request.leases, true, use_awaitable);
  };
  // What the guard is worth without a server we learn when there is one again: the holding looks after its
  // node.
  while (!guard.is_lost()) {
    const Outcome<Children> children = co_await client::retried(list);
    // Curator's directory is created with the first lease: a container that never had a child would remain.
    const bool missing = children.err == ErrorCode::no_node;
    if (missing && request.naming == Naming::kazoo) {
      const ErrorCode agreed = co_await agree(zk, request);
      if (agreed != ErrorCode::ok) co_return Outcome<Hold>{agreed, {}};
      continue;
    }
    if (!children && !missing) co_return Outcome<Hold>{children.err, {}};
    if (guard.is_lost()) break;
    if (children.value.names.size() < request.most) {
      const TimedWrite creation(zk);
      const Outcome<Created> lease = co_await make_lease(zk, request);
      if (!lease) co_return Outcome<Hold>{lease.err, {}};
      std::shared_ptr<SessionHeartbeat> heartbeat;
      if (request.lost_when == LossPolicy::before_expiry) heartbeat = SessionHeartbeat::of(zk, creation);
      const Holding::Node node{lease.value.path, Zxid{lease.value.stat.czxid},
                               SessionId{lease.value.stat.ephemeral_owner}};
      auto holding = std::make_shared<Holding>(zk, node, request.lost_when);
      co_await holding->confirm(stop);
      holding->begin();
      Hold hold(std::move(holding));
      if (hold.is_lost()) break;
      // Made by a later session than the guard, so perhaps beside somebody else's.
      if (node.owner != guard.holding()->node().owner || guard.is_lost()) break;
      co_return Outcome<Hold>{ErrorCode::ok, std::move(hold)};
    }
    if (request.on_blocked) request.on_blocked();
    if (request.on_full) request.on_full();
    if (!request.patient) co_return Outcome<Hold>{ErrorCode::operation_timeout, {}, Cause::busy};
    const bool notified = co_await wake.wait(limits);
    if (!notified) co_return Outcome<Hold>{ErrorCode::operation_timeout, {}};
  }
  co_return Outcome<Hold>{ErrorCode::session_expired, {}};
}

// False also after an error, which the request meets again under the guard.
Async<bool> are_all_leases_taken(ClientPtr zk, Request request, Limits limits) {
  const auto exists = [zk, request, limits] {
    return zk->under(limits).async_exists(request.leases, false, use_awaitable);
  };
  const Outcome<client::Stat> leases = co_await client::retried(exists);
  const bool is_full = leases && static_cast<size_t>(leases.value.num_children) >= request.most;
  if (is_full && request.on_full && !limits.reached()) request.on_full();
  co_return is_full;
}

// Shared by a wait for the guard and its observer.
struct GuardWait {
  explicit GuardWait(const ClientPtr& zk) : blocked(zk->executor()) {}
  void give_up(Cause why) {
    if (!stop.stop_requested()) cause = why;
    stop.request_stop();
  }

  client::Wakeup blocked;
  std::stop_source stop;
  Cause cause = Cause::cancelled;
};

// Runs until all leases are taken. That ends the wait of a request that is not patient, and so does a guard
// that stays with one contender. It polls, because a watch would wake every contender for every lease.
Async<void> observe_guard(ClientPtr zk, Request request, std::shared_ptr<GuardWait> wait, Limits limits) {
  constexpr int64_t kFirstPauseMs = 10;
  constexpr int64_t kLongestPauseMs = 200;
  // Only the pauses count, so the limit grows with the round trip, as does a contender's turn.
  constexpr int64_t kStalledMs = 2000;
  co_await wait->blocked.wait(limits);
  std::string holder;
  int64_t since_listing_ms = kStalledMs;
  for (int64_t pause = kFirstPauseMs; !limits.reached(); pause = std::min(2 * pause, kLongestPauseMs)) {
    const bool is_full = co_await are_all_leases_taken(zk, request, limits);
    if (is_full && !request.patient) wait->give_up(Cause::busy);
    if (is_full || limits.reached()) co_return;
    if (!request.patient && since_listing_ms >= kStalledMs) {
      const Outcome<std::vector<Position>> line = co_await read_line(zk, request.guard, limits);
      const std::string first = line.value.empty() ? "unknown" : line.value.front().name;
      if (std::exchange(holder, first) == first) wait->give_up(Cause::deadline);
      since_listing_ms = 0;
    }
    co_await client::pause_ms(zk->executor(), pause, limits.stop);
    since_listing_ms += pause;
  }
}

// A contender that has the guard while a lease is free is about to take the lease and give up the guard, so
// even a request that is not patient waits for it.
Async<Outcome<Hold>> take_guard(ClientPtr zk, Request request, LineOptions line, Limits limits) {
  if (!request.patient || !request.on_full) {
    Outcome<Hold> at_once = co_await stand_in_line(zk, line, limits);
    if (!at_once.busy()) co_return at_once;
    const bool is_full = co_await are_all_leases_taken(zk, request, limits);
    if (is_full || limits.reached()) co_return at_once;
  }
  const auto wait = std::make_shared<GuardWait>(zk);
  const std::stop_callback<std::function<void()>> on_stop(limits.stop,
                                                          [wait] { wait->give_up(Cause::cancelled); });
  const Background observer(zk, [zk, request, wait](const std::stop_token& stop) {
    return observe_guard(zk, request, wait, stop);
  });
  line.patient = true;
  line.on_blocked = [notify = wait->blocked.notifier(), on_blocked = request.on_blocked] {
    notify();
    if (on_blocked) on_blocked();
  };
  const Limits observed(wait->stop.get_token());
  Outcome<Hold> guard = co_await stand_in_line(zk, line, observed);
  guard.cause = wait->cause;
  co_return guard;
}

Async<Outcome<Hold>> lease(ClientPtr zk, Request request, std::stop_token stop) {
  if (request.naming == Naming::bridge) co_return Outcome<Hold>{ErrorCode::bad_arguments, {}};
  std::shared_ptr<void> activity;
  if (request.lost_when == LossPolicy::before_expiry) activity = keep_session_active(zk);
  LineOptions line;
  line.directory = request.guard;
  line.naming = request.naming;
  line.parents = request.parents;
  line.data = request.identifier;
  line.lost_when = LossPolicy::lost;
  line.patient = request.patient;
  line.own_levels = request.own_levels();
  line.on_blocked = request.on_blocked;
  const Limits limits(Deadline::never(), stop);
  for (;;) {
    if (request.naming != Naming::curator) {
      const ErrorCode agreed = co_await agree(zk, request);
      if (agreed != ErrorCode::ok) co_return Outcome<Hold>{agreed, {}};
    }
    if (stop.stop_requested()) co_return Outcome<Hold>{ErrorCode::operation_timeout, {}, Cause::cancelled};
    Outcome<Hold> guard = co_await take_guard(zk, request, line, limits);
    if (!guard) co_return guard;
    Outcome<Hold> hold = co_await lease_under_guard(zk, request, std::move(guard.value), stop);
    if (hold.err != ErrorCode::session_expired || zk->ended()) co_return hold;
  }
}

}  // namespace

Semaphore::Semaphore(ClientPtr zk, std::string path, int32_t leases, SemaphoreOptions options)
    : zk_(std::move(zk)), path_(std::move(path)), leases_(leases), options_(std::move(options)) {}

Async<Outcome<Hold>> Semaphore::acquire(Limits limits) {
  return take(true, std::move(limits));
}

Async<Outcome<Hold>> Semaphore::try_acquire(Limits limits) {
  return take(false, std::move(limits));
}

Async<Outcome<Hold>> Semaphore::take(bool patient, Limits limits) {
  Request request;
  const bool curator = options_.naming == Naming::curator;
  request.guard = curator ? path_ + "/locks" : path_ + "-__lock__";
  request.leases = curator ? path_ + "/leases" : path_;
  request.naming = options_.naming;
  request.parents = options_.parents;
  request.most = static_cast<size_t>(leases_);
  request.identifier = options_.identifier;
  request.lost_when = options_.lost_when;
  request.patient = patient;
  request.on_blocked = options_.on_blocked;
  request.on_full = options_.on_full;
  const auto work = [zk = zk_, request](std::stop_token stop) { return lease(zk, request, stop); };
  return issued_.ask(client::abandonable<Hold>(zk_, limits, work), limits);
}

Async<Outcome<std::vector<std::string>>> Semaphore::holders(Limits limits) {
  using Names = std::vector<std::string>;
  if (options_.naming == Naming::bridge) co_return Outcome<Names>{ErrorCode::bad_arguments, {}};
  const std::string directory = options_.naming == Naming::curator ? path_ + "/leases" : path_;
  const auto list = [zk = zk_, limits, directory] {
    return zk->under(limits).async_children(directory, false, use_awaitable);
  };
  const Outcome<Children> children = co_await client::retried(list);
  if (children.err == ErrorCode::no_node) co_return Outcome<Names>{};
  if (!children) co_return Outcome<Names>{children.err, {}, limits.cause()};
  Names paths;
  for (const std::string& name : children.value.names) paths.push_back(child_path(directory, name));
  co_return co_await client::data_of_existing(zk_, paths, limits);
}

}  // namespace paddock::recipes
