#include "client/recipes/semaphore.h"

#include "client/helpers.h"
#include "client/pipelined_reads.h"
#include "client/recipes/line.h"
#include "client/recipes/session_heartbeat.h"
#include "client/recipes/watch_end.h"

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
  const std::string guid = client::make_guid();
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
    if (!request.patient) co_return Outcome<Hold>{ErrorCode::operation_timeout, {}, Cause::busy};
    const bool notified = co_await wake.wait(limits);
    if (!notified) co_return Outcome<Hold>{ErrorCode::operation_timeout, {}};
  }
  co_return Outcome<Hold>{ErrorCode::session_expired, {}};
}

// A contender that has the guard while a lease is free is about to take the lease and give up the guard.
Async<bool> has_free_lease(ClientPtr zk, Request request, Limits limits) {
  const auto exists = [zk, request, limits] {
    return zk->under(limits).async_exists(request.leases, false, use_awaitable);
  };
  const Outcome<client::Stat> leases = co_await client::retried(exists);
  if (!leases) co_return leases.err == ErrorCode::no_node;
  co_return static_cast<size_t>(leases.value.num_children) < request.most;
}

Async<Outcome<Hold>> lease(ClientPtr zk, Request request, std::stop_token stop) {
  // The guard of a contender that has crashed stays until its session expires, so these waits have a limit.
  constexpr int64_t kGuardWaitMs = 2000;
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
    Outcome<Hold> guard = co_await stand_in_line(zk, line, limits);
    if (guard.busy()) {
      const bool free = co_await has_free_lease(zk, request, limits);
      if (!free) co_return guard;
      LineOptions queued = line;
      queued.patient = true;
      const Limits briefly(Deadline::in_ms(kGuardWaitMs), stop);
      guard = co_await stand_in_line(zk, queued, briefly);
      guard.cause = Cause::busy;
    }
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
