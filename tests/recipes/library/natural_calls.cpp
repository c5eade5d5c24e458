// Calls every public coroutine with temporaries as arguments, inside the co_await expression, and expects the
// right result: natural_calls SERVERS. Strings are too long for the small-string buffer, so that
// AddressSanitizer sees each one that is destroyed twice. rejected_calls.cpp has the forms that g++ 12 cannot
// compile correctly.
#include <boost/asio/io_context.hpp>

#include "checks.h"
#include "client/changes.h"
#include "client/recipes/blocking.h"
#include "client/recipes/line.h"
#include "client/recipes/own_node.h"
#include "client/recipes/watch_end.h"

namespace paddock::checks {
namespace {

using namespace paddock::client;
using namespace paddock::recipes;
using namespace std::chrono_literals;

std::string at(const std::string& name) {
  return "/a-path-that-lives-on-the-heap/" + name;
}
constexpr const char* kText = "a value that lives on the heap";

std::vector<OwnedAcl> open_acl() {
  return {world_acl()};
}

Async<void> operations(ClientPtr zk, std::stop_token stop) {
  OK(co_await ensure_path(zk, at("ops"), {Deadline::in_ms(60000), stop}));
  OK(co_await zk->async_create(at("ops/a"), kText, {}, use_awaitable));
  OK(co_await zk->async_create(at("ops/b"), std::nullopt, CreateMode::ephemeral, use_awaitable));
  OK(co_await zk->async_create(at("ops/c"), std::string(kText), {CreateMode::persistent, open_acl()},
                               use_awaitable));
  OK(co_await zk->under({60s, stop}).async_exists(at("ops/a"), true, use_awaitable));
  OK(co_await zk->within_ms(60000).fresh().async_get(at("ops/a"), false, use_awaitable));
  OK(co_await zk->async_set(at("ops/a"), kText + std::string("!"), -1, use_awaitable));
  OK(co_await zk->async_children(at("ops"), false, use_awaitable));
  OK(co_await zk->async_set_acl(at("ops/a"), open_acl(), -1, use_awaitable));
  OK(co_await zk->async_get_acl(at("ops/a"), use_awaitable));
  OK(co_await zk->async_sync(at("ops"), use_awaitable));
  OK(co_await zk->async_add_watch(at("ops"), AddWatchMode::persistent, use_awaitable));
  OK(co_await zk->async_remove_watches(at("ops"), WatcherType::any, use_awaitable));
  OK(co_await zk->async_ephemerals(at("ops"), use_awaitable));
  OK(co_await zk->async_count_descendants(at("ops"), use_awaitable));
  OK(co_await zk->async_add_auth("digest", "a-long-user-name:and-a-password", use_awaitable));
  OK(co_await zk->async_who_am_i(use_awaitable));
  OK(co_await zk->async_raw(OpCode::who_am_i, {}, use_awaitable));
  const auto transaction = [] {
    Transaction one;
    one.set(at("ops/a"), kText);
    return one;
  };
  OK(co_await zk->async_commit(transaction(), use_awaitable));
  OK(co_await zk->async_multi(transaction().ops(), use_awaitable));
  const Stat stat = OK(co_await zk->async_exists(at("ops/c"), false, use_awaitable));
  OK(co_await zk->async_remove(at("ops/c"), -1, use_awaitable));
  OK(co_await zk->changes(at("ops"), {.zxid = stat.czxid}).async_next(use_awaitable, Deadline::in(60s)));
}

Async<void> helpers(ClientPtr zk) {
  const std::string suffix = kText;
  OK(co_await create_or_set(zk, at("helpers/a"), kText, 60s));
  OK(co_await update(zk, at("helpers/a"), [&](const NodeData& node) { return node.data + suffix; }));
  // Lambdas that own their captures are correct everywhere except inside the co_await expression.
  const auto append = [suffix](const NodeData& node) { return node.data + suffix; };
  OK(co_await update(zk, at("helpers/a"), append));
  OK(co_await update(zk, at("helpers/a"), Change(append)));
  auto pending = update(zk, at("helpers/a"), [suffix](const NodeData& node) { return node.data + suffix; });
  const NodeData updated = OK(co_await std::move(pending));
  EXPECT(updated.data.size() == 5 * suffix.size());

  OK(co_await retried([&] { return zk->async_get(at("helpers/a"), false, use_awaitable); }));
  const ErrorCode created = co_await create_with_parents(zk, at("helpers/b/c"), kText, {});
  const ErrorCode watched = co_await watch_end(zk, at("helpers/b/c"), {});
  const ErrorCode removed = co_await remove_surely(zk, at("helpers/b/c"));
  const OwnNode own{.path = at("helpers/own"), .data = kText, .may_replace = nullptr};
  const ErrorCode had = co_await have_node(zk, own);
  const ErrorCode dropped = co_await drop_node(zk, at("helpers/own"), [](const Stat&) { return true; });
  for (const ErrorCode err : {created, watched, removed, had, dropped}) EXPECT(err == ErrorCode::ok);
  const ProtectedNode node{
      .directory = at("helpers"), .prefix = make_guid(), .rest = "", .data = kText, .options = {}};
  OK(co_await create_protected(zk, node));
  OK(co_await list_tree(zk, at("helpers")));
  OK(co_await remove_tree(zk, at("helpers"), Deadline::in_ms(60000)));

  const bool paused = co_await pause_ms(zk->executor(), 1, {});
  const bool rung = co_await Bell(zk->executor()).until([&] { return paused; }, 60s);
  const bool woken = co_await Wakeup(zk->executor()).wait(1ms);
  const bool later = co_await is_for_later(zk, ErrorCode::no_node);
  EXPECT(rung && !woken && !later);
  const auto work = [suffix](const std::stop_token&) -> Async<Outcome<std::string>> {
    co_return Outcome<std::string>{ErrorCode::ok, suffix};
  };
  OK(co_await abandonable<std::string>(zk, 60s, work));
}

Async<void> locks(ClientPtr zk, std::stop_token stop) {
  Lock lock(zk, at("lock"), {.identifier = kText});
  Hold hold = OK(co_await lock.acquire({60s, stop}));
  const Outcome<Hold> refused = co_await Lock(zk, at("lock")).try_acquire();
  EXPECT(refused.busy());
  OK(co_await lock.contenders(stop));
  OK(co_await lock.nodes(60s));
  OK(co_await read_line(zk, at("lock"), {}));
  OK(co_await data_of_line(zk, at("lock"), {}));
  OK(co_await hold.set_data(kText));
  OK(co_await revoke(zk, hold.path()));
  OK(co_await hold.release(60s));
  LineOptions line;
  line.directory = at("line");
  OK(co_await stand_in_line(zk, line, {}));

  ReadWriteLock shared(zk, at("shared"));
  Hold writer = OK(co_await shared.write());
  OK(co_await shared.downgrade(std::move(writer)));
  OK(co_await shared.read(60s));
  OK(co_await shared.try_read());
  OK(co_await ReadWriteLock(zk, at("unused")).try_write());
  MultiLock both(zk, {at("a"), at("b")}), others(zk, {at("c"), at("d")});
  OK(co_await both.acquire(60s));
  OK(co_await others.try_acquire());
  Semaphore semaphore(zk, at("semaphore"), 2, {.identifier = kText});
  OK(co_await semaphore.try_acquire());
  OK(co_await semaphore.acquire(60s));
  OK(co_await semaphore.holders());

  Election election(zk, at("election"), {.identifier = kText});
  const Hold leadership = OK(co_await election.campaign(60s));
  OK(co_await election.proclaim(kText + std::string("!")));
  OK(co_await election.leader());
  OK(co_await Election(zk, at("second-election")).try_campaign());
  LeaderLatch latch(zk, at("latch"), {.identifier = kText});
  OK(co_await latch.until_leader(60s));
  OK(co_await latch.proclaim(kText));
  Lease lease(zk, at("lease"), 60000, {.identifier = kText});
  OK(co_await lease.obtain());
  OK(co_await lease.look());
  OK(co_await lease.give_back());
  MultiLease leases(zk, at("leases"), 2, 60000);
  OK(co_await leases.obtain(60s));
}

Async<void> data(ClientPtr zk) {
  OK(co_await Barrier(zk, at("barrier")).raise());
  OK(co_await Barrier(zk, at("barrier")).lower());
  OK(co_await Barrier(zk, at("barrier")).wait(60s));
  DoubleBarrier task(zk, at("task"), 1, kText);
  OK(co_await task.enter());
  OK(co_await task.leave());
  OK(co_await Counter(zk, at("counter")).set(1));
  OK(co_await Counter(zk, at("counter")).add(1));
  OK(co_await Counter(zk, at("counter")).get());
  SharedValue value(zk, at("value"), kText);
  OK(co_await value.set(kText));
  const SharedValue::Seen seen = OK(co_await value.get());
  const SharedValue::Seen changed = OK(co_await value.try_set(seen, seen.data + "!"));
  EXPECT(changed.data.ends_with('!') && changed.version == seen.version + 1);

  Queue queue(zk, at("queue"));
  OK(co_await queue.put(kText));
  OK(co_await queue.put(std::string(kText), 5, 60s));
  OK(co_await queue.size());
  OK(co_await queue.take());
  OK(co_await queue.try_take());
  LockingQueue work(zk, at("work"));
  OK(co_await work.put(kText));
  OK(co_await work.put_all(std::vector<std::string>(2, kText)));
  LockingQueue::Taken taken = OK(co_await work.take());
  EXPECT(taken.data == kText && taken.mine.path().ends_with(taken.name));
  OK(co_await work.finish(std::move(taken)));
  TreeCache cache(zk, at("work"));
  OK(co_await cache.until_ready(60s));
}

ServiceInstance instance_on(int32_t port) {
  return {.name = "a-service-name-on-the-heap", .id = "an-instance-id-on-the-heap", .port = port};
}

Async<void> membership(ClientPtr zk) {
  PersistentNode node(zk, at("node"), kText);
  OK(co_await node.until_present());
  Member member(zk, at("group"), kText);
  OK(co_await member.until_present(60s));
  OK(co_await members(zk, at("group")));

  ServiceInstance instance = instance_on(1);
  const std::string name = instance.name;
  ServiceRegistration here(zk, at("services"), instance);
  OK(co_await here.registered());
  OK(co_await here.update(instance_on(2)));
  OK(co_await here.update(ServiceInstance(instance)));
  OK(co_await here.update(std::move(instance)));
  OK(co_await service_names(zk, at("services")));
  OK(co_await service_instances(zk, at("services"), name, {},
                                [&](const std::string&, const std::string&) {}));
  OK(co_await service_instance(zk, at("services"), name, instance_on(1).id));
  ServiceProvider provider(zk, at("services"), name, {.strategy = PickStrategy::sticky});
  const bool ready = co_await provider.ready(60s);
  OK(co_await provider.until_ready());
  EXPECT(ready && provider.pick() == instance_on(1));
  OK(co_await here.unregister());
  OK(co_await remove_service_instance(zk, at("services"), name, instance_on(1).id));
  SetPartitioner partitioner(zk, at("parts"), {kText}, {.identifier = "ann", .time_boundary_ms = 1});
  OK(co_await partitioner.next_state(SetPartitioner::State::allocating, 60s));
}

Async<void> everything(ClientPtr zk) {
  const std::stop_source stop;
  co_await operations(zk, stop.get_token());
  co_await helpers(zk);
  co_await locks(zk, stop.get_token());
  co_await data(zk);
  co_await membership(zk);
  OK(co_await zk->async_close(use_awaitable));
  std::puts("ok");
}

}  // namespace
}  // namespace paddock::checks

int main(int, char** argv) {
  using namespace paddock::client;
  boost::asio::io_context io;
  const auto zk = std::make_shared<AsyncClient>(io.get_executor(), parse_connect_string(argv[1]).value());
  boost::asio::co_spawn(io, paddock::checks::everything(zk), boost::asio::detached);
  io.run();
}
