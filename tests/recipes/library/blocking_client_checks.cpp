// BlockingClient, ACLs and the causes of failures.
#include <atomic>
#include <stdexcept>

#include "checks.h"
#include "client/blocking_changes.h"
#include "client/recipes/blocking.h"

namespace paddock::checks {
namespace {

using namespace paddock::blocking;
using namespace std::chrono_literals;
using Acl = std::vector<OwnedAcl>;
using Strings = std::vector<std::string>;

void threads_share_every_operation(const std::string& servers) {
  BlockingClient zk(servers);
  OK(zk.create_with_parents("/ops/sum", "0"));
  in_threads(4, [&](int index) {
    const std::string path = "/ops/" + std::to_string(index);
    OK(zk.wait_connected(std::chrono::hours::max()));
    OK(zk.add_auth("digest", "ann:secret", kPatience));
    EXPECT(OK(zk.who_am_i()).size() >= 2);
    EXPECT(OK(zk.create(path, "a")).path == path);
    EXPECT(OK(zk.set(path, "b", 0, 1.5min)).version == 1);
    EXPECT(OK(zk.get(path)).data == "b" && OK(zk.fresh().get(path)).data == "b");
    OK(zk.set_acl(path, {creator_acl()}));
    EXPECT(OK(zk.get_acl(path)).first == Acl{digest_acl("ann", "secret")});
    OK(zk.ensure_path(path + "/x/y"));
    OK(zk.create_or_set(path + "/x/y", "c"));
    Transaction both;
    both.check(path, 1);
    both.create(path + "/mine", "", CreateMode::ephemeral);
    OK(zk.commit(both));
    EXPECT(OK(zk.ephemerals(path)) == Strings{path + "/mine"});
    EXPECT(OK(zk.count_descendants(path)) == 3 && OK(zk.list_tree(path)).size() == 4);
    EXPECT(OK(zk.children(path)).names.size() == 2);
    const Strings paths{path + "/x/y", path + "/missing", path + "/x"};
    const auto nodes = OK(zk.get_each(paths));
    EXPECT(nodes.size() == 3 && nodes[0].value.data == "c" && nodes[1].err == ErrorCode::no_node && nodes[2]);
    EXPECT(OK(zk.list_each(paths)).at(2).value.names == Strings{"y"});
    EXPECT(OK(zk.stat_each(paths, 60s)).at(2).value.num_children == 1);
    OK(zk.create_protected(
        {.directory = path, .prefix = make_guid(), .rest = "", .data = "", .options = {}}));
    OK(zk.sync(path));
    for (int i = 0; i < 10; ++i) {
      OK(zk.update("/ops/sum",
                   [](const NodeData& node) { return std::to_string(std::stoi(node.data) + 1); }));
    }
    OK(zk.remove(path + "/mine"));
    OK(zk.remove_tree(path));
    EXPECT(zk.exists(path).err == ErrorCode::no_node);
    EXPECT(zk.session_id() == zk.session_handle().id && zk.session_timeout() > 0ms);
    EXPECT(zk.connection_state() == ConnectionState::connected && zk.last_error().empty());
  });
  EXPECT(OK(zk.get("/ops/sum")).data == "40");
}

template <class Exception>
bool throws(const std::function<void()>& action) {
  try {
    action();
  } catch (const Exception&) {
    return true;
  }
  return false;
}

void run_takes_coroutines_of_any_result(const std::string& servers) {
  BlockingClient zk(servers);
  recipes::ServiceProvider provider(zk.client(), "/none", "web");
  EXPECT(zk.run([&] { return provider.ready(); }));
  EXPECT(!zk.call([&] { return provider.pick(); }));
  bool ran = false;
  const auto nothing = [&]() -> Async<void> {
    ran = true;
    co_return;
  };
  zk.run(nothing);
  EXPECT(ran);
  EXPECT(zk.call([&] { return throws<std::logic_error>([&] { zk.run(nothing); }); }));
  EXPECT(throws<std::range_error>([&] { zk.run([]() -> Async<int> { throw std::range_error("early"); }); }));
  EXPECT(throws<std::invalid_argument>([] { const BlockingClient wrong("host:port"); }));
}

void listeners_may_block_and_end_their_own_subscription(const std::string& servers) {
  BlockingClient zk(servers);
  Mailbox<std::string> seen;
  Subscription watch = OK(zk.watch(
      "/watched", [&](const Event& event) { seen.put(OK(zk.get(event.path)).data); },
      AddWatchMode::persistent_recursive));
  OK(zk.create("/watched", "a"));
  EXPECT(seen.take() == "a");
  OK(zk.create("/watched/child", "b"));
  EXPECT(seen.take() == "b");
  watch.cancel();
  EXPECT(zk.remove_watches("/watched").err == ErrorCode::no_watcher);

  Subscription once;
  once = zk.listen_events("/watched", [&](const Event&) {
    once.cancel();
    seen.put("ended");
  });
  const Subscription all = zk.listen_events([&](const Event& event) { seen.put(event.path); });
  OK(zk.get_and_watch("/watched"));
  OK(zk.set("/watched", "c"));
  EXPECT(seen.take() == "/watched" && seen.take() == "ended");
  OK(zk.children_and_watch("/watched"));
  EXPECT(zk.exists_and_watch("/watched/new").err == ErrorCode::no_node);
  OK(zk.create("/watched/new", ""));
  EXPECT(seen.take() == "/watched/new" && seen.take() == "/watched" && seen.empty());
}

void no_listener_runs_after_its_subscription(const std::string& servers) {
  BlockingClient zk(servers);
  OK(zk.create("/churn", ""));
  const std::jthread writer([&](const std::stop_token& stop) {
    while (!stop.stop_requested()) OK(zk.set("/churn", "x"));
  });
  in_threads(3, [&](int) {
    for (int i = 0; i < 15; ++i) {
      Mailbox<bool> called;
      bool ended = false;  // not atomic: the subscription orders the accesses
      Subscription watch = OK(zk.watch("/churn", [&](const Event&) {
        EXPECT(!ended);
        called.put(true);
      }));
      called.take();
      watch.cancel();
      ended = true;
    }
  });
}

void closing_ends_waits_and_recipes_outlive_the_client(const std::string& servers) {
  auto zk = std::make_unique<BlockingClient>(servers);
  Mailbox<ConnectionState> states;
  const Subscription listening = zk->listen_state([&](const ConnectionState& state) { states.put(state); });
  Lock lock(*zk, "/closing/lock");
  Queue queue(*zk, "/closing/queue");
  const LockGuard guard = OK(lock.acquire());
  const LeaderLatch follower(*zk, "/closing/lock");
  const std::jthread contender([&] { EXPECT(lock.acquire().err == ErrorCode::session_expired); });
  const std::jthread taker([&] { EXPECT(!queue.take()); });
  const std::jthread candidate([&] { EXPECT(!follower.until_leader()); });
  const std::jthread holder([&] { EXPECT(guard.wait_lost(kPatience)); });
  EXPECT(eventually([&] { return OK(lock.nodes()).size() == 3; }));
  zk.reset();
  states.skip_until(ConnectionState::closed);
  EXPECT(lock.try_acquire().err == ErrorCode::session_expired);
}

void busy_cancelled_and_timed_out_differ(const std::string& servers) {
  BlockingClient zk(servers);
  Lock lock(zk, "/causes/lock");
  Semaphore semaphore(zk, "/causes/semaphore", 1);
  ReadWriteLock shared(zk, "/causes/lock");
  MultiLock both(zk, {"/causes/free", "/causes/lock"});
  Election election(zk, "/causes/lock");
  const LockGuard held = OK(lock.acquire());
  const LockGuard lease = OK(semaphore.acquire());
  EXPECT(probed(lock.try_acquire()).busy() && probed(semaphore.try_acquire()).busy() &&
         probed(both.try_acquire()).busy());
  EXPECT(probed(shared.try_read()).busy() && probed(shared.try_write()).busy() &&
         probed(election.try_campaign()).busy());
  EXPECT(lock.try_acquire().err == ErrorCode::operation_timeout && lock.try_acquire().error_name() == "Busy");

  Barrier gate(zk, "/causes/gate");
  OK(gate.raise());
  // Without a server, every operation ends at its limit.
  BlockingClient nowhere("127.0.0.1:1");
  const auto each_ends = [&](const std::function<Limits()>& limits, Cause expected) {
    const auto is = [&](const auto& outcome) {
      return outcome.err == ErrorCode::operation_timeout && outcome.cause == expected;
    };
    EXPECT(is(lock.acquire(limits())) && is(semaphore.acquire(limits())) && is(both.acquire(limits())));
    EXPECT(is(gate.wait(limits())) && is(Queue(zk, "/causes/queue").take(limits())));
    EXPECT(is(LockingQueue(zk, "/causes/work").take(limits())));
    EXPECT(is(DoubleBarrier(zk, "/causes/double", 2).enter(limits())));
    EXPECT(is(nowhere.get("/", limits())) && is(nowhere.wait_connected(limits())));
    EXPECT(is(nowhere.ensure_path("/a", limits())) && is(nowhere.remove_tree("/a", limits())));
    EXPECT(is(nowhere.list_tree("/a", limits())) && is(nowhere.create_or_set("/a", "", limits())));
    EXPECT(is(Counter(nowhere, "/a").add(1, limits())) && is(SharedValue(nowhere, "/a").get(limits())));
    EXPECT(is(Election(nowhere, "/a").leader(limits())) && is(Lease(nowhere, "/a", 1s).obtain(limits())));
    EXPECT(is(members(nowhere, "/a", limits())) && is(service_instances(nowhere, "/a", "b", limits())));
    EXPECT(is(PersistentNode(nowhere, "/a", "").until_present(limits())));
    EXPECT(is(TreeCache(nowhere, "/a").until_ready(limits())) &&
           is(LeaderLatch(nowhere, "/a").until_leader(limits())));
  };
  std::stop_source stop;
  stop.request_stop();
  each_ends([&] { return Limits(stop.get_token()); }, Cause::cancelled);
  // A lock whose deadline has passed before the call makes one attempt, so this one must not be too short.
  each_ends([] { return Limits(200ms); }, Cause::deadline);
}

void use_every_recipe(BlockingClient& zk, const std::function<void()>& meanwhile) {
  const LockGuard lock = OK(Lock(zk, "/acl/a/lock").acquire());
  const LockGuard bridge = OK(Lock(zk, "/acl/bridge", {.naming = Naming::bridge}).acquire());
  ReadWriteLock shared(zk, "/acl/shared");
  const LockGuard reader = OK(shared.downgrade(OK(shared.write())));
  const LockGuard kazoo = OK(Semaphore(zk, "/acl/kazoo", 2).acquire());
  const LockGuard curator = OK(Semaphore(zk, "/acl/curator", 2, {.naming = Naming::curator}).acquire());
  const LeaderLatch latch(zk, "/acl/latch");
  OK(latch.until_leader());
  OK(Barrier(zk, "/acl/barrier").raise());
  DoubleBarrier task(zk, "/acl/double", 1);
  OK(task.enter());
  OK(Counter(zk, "/acl/b/counter").add(1));
  OK(SharedValue(zk, "/acl/value").get());
  OK(zk.create_or_set("/acl/c/set", ""));
  OK(Queue(zk, "/acl/queue").put("item"));
  LockingQueue work(zk, "/acl/work");
  OK(work.put("item"));
  const LockingQueue::Taken taken = OK(work.take());
  OK(Lease(zk, "/acl/lease", 1h).obtain());
  const Member member(zk, "/acl/group", "ann");
  OK(member.until_present());
  const ServiceRegistration service(zk, "/acl/services", make_service_instance("web", "10.0.0.7", 80));
  OK(service.registered());
  const SetPartitioner partitioner(zk, "/acl/parts", {"x"}, 1ms);
  EXPECT(OK(partitioner.next_state(SetPartitioner::State::allocating)) == SetPartitioner::State::acquired);
  meanwhile();
}

void every_recipe_uses_the_default_acl(const std::string& servers) {
  BlockingClient zk(servers,
                    {.credentials = {digest_credential("ann", "secret")}, .default_acl = {creator_acl()}});
  BlockingClient stranger(servers);
  use_every_recipe(zk, [&] {
    const Strings paths = OK(zk.list_tree("/acl"));
    EXPECT(paths.size() > 40);
    for (const std::string& path : paths) {
      const auto acl = zk.get_acl(path);
      if (acl.err == ErrorCode::no_node) continue;  // the internal lock of a semaphore
      EXPECT(acl.value.first == Acl{digest_acl("ann", "secret")});
      EXPECT(!stranger.set(path, "") && !stranger.remove(path));
    }
  });
}

void a_request_precedes_the_provider_and_the_provider_the_default(const std::string& servers) {
  const Acl readable = {digest_acl("bob", "secret"), world_acl(kPermRead)};
  const Acl secret = {digest_acl("bob", "secret")};
  const Acl open = {world_acl()};
  OK(BlockingClient(servers).create("/chroot", ""));
  const auto provider = [&](const std::string& path) {
    return path.starts_with("/top/public") ? readable : Acl();
  };
  BlockingClient zk(
      servers + "/chroot",
      {.credentials = {digest_credential("bob", "secret")}, .default_acl = secret, .acl_provider = provider});
  const auto acl_of = [&](const std::string& path) { return OK(zk.get_acl(path)).first; };
  const LockGuard guard = OK(Lock(zk, "/top/public/lock").acquire());
  EXPECT(acl_of("/top") == secret && acl_of("/top/public") == readable && acl_of(guard.path()) == readable);

  CreateOptions assigned;
  assigned.acl = open;
  CreateOptions edited;
  edited.acl.push_back(secret.front());
  Transaction three;
  three.create("/top/public/assigned", "", assigned);
  three.create("/top/public/edited", "", edited);
  three.create("/top/public/unset", "");
  OK(zk.commit(three));
  OK(zk.create("/top/given", "", {CreateMode::persistent, open}));
  EXPECT(acl_of("/top/public/assigned") == open && acl_of("/top/given") == open);
  EXPECT(acl_of("/top/public/edited").size() == 2 && acl_of("/top/public/unset") == readable);
}

void a_change_stream_serves_several_threads(const std::string& servers) {
  BlockingClient zk(servers);
  const int64_t start = OK(zk.create("/stream", "0")).stat.czxid;
  for (int i = 1; i <= 4; ++i) OK(zk.set("/stream", std::to_string(i)));
  BlockingChangeStream changes(zk, "/stream", {.zxid = start});
  std::atomic<int> sum = 0;
  in_threads(4,
             [&](int) { sum += std::stoi(OK(changes.next(kPatience)).nodes.at(0).after.data.value_or("")); });
  EXPECT(sum == 10 && changes.position() > start && changes.next(20ms).timed_out());
  std::stop_source stop;
  const std::jthread waiter([&] { EXPECT(changes.next(stop.get_token()).cancelled()); });
  stop.request_stop();
  PastQuery query;
  query.at.zxid = start;
  query.paths = {"/stream"};
  EXPECT(OK(ask_past(zk, query)).nodes.at(0).data == "0");
}

// The thread check must not mistake this for a race.
void a_paused_loop_may_move_between_threads(const std::string& servers) {
  boost::asio::io_context io;
  Client zk(io.get_executor(), parse_connect_string(servers).value());
  for (int round = 0; round < 3; ++round) {
    bool answered = false;
    zk.exists("/", false, [&](const Outcome<Stat>& root) { answered = root.err == ErrorCode::ok; });
    in_threads(1, [&](int) {
      while (!answered) io.run_one();
    });
  }
}

}  // namespace

Checks client_checks() {
  return {
      {"threads share every operation", threads_share_every_operation},
      {"run takes coroutines of any result", run_takes_coroutines_of_any_result},
      {"listeners may block and end their own subscription",
       listeners_may_block_and_end_their_own_subscription},
      {"no listener runs after its subscription", no_listener_runs_after_its_subscription},
      {"closing ends waits, and recipes outlive the client",
       closing_ends_waits_and_recipes_outlive_the_client},
      {"busy, cancelled and timed out differ", busy_cancelled_and_timed_out_differ},
      {"every recipe uses the default ACL", every_recipe_uses_the_default_acl},
      {"a request precedes the provider, and the provider the default",
       a_request_precedes_the_provider_and_the_provider_the_default},
      {"a change stream serves several threads", a_change_stream_serves_several_threads},
      {"a paused loop may move between threads", a_paused_loop_may_move_between_threads},
  };
}

}  // namespace paddock::checks
