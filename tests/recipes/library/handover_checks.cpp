// When a lost lock passes to the next contender: not before its holder has finished, and as soon as it has.
#include <sys/wait.h>
#include <unistd.h>

#include <atomic>
#include <memory>

#include "checks.h"
#include "client/connection/tcp_transport.h"
#include "client/recipes/blocking.h"

namespace paddock::checks {
namespace {

using namespace paddock::blocking;

// With this policy, Disconnectable::disconnect() loses a lock.
constexpr LossPolicy kAtOnce = LossPolicy::suspended;
const LockOptions kFragile{.lost_when = kAtOnce};

// A client whose connection can be broken without ending its session.
class Disconnectable {
 public:
  explicit Disconnectable(const std::string& servers) : zk(servers, options()) {}

  // Returns when the client has reconnected, and has sent what it sends by itself.
  void disconnect() {
    zk.call([this] {
      const auto failed = transport_.lock()->failed;
      failed("broken by the test");
    });
    for (int i = 0; i < 3; ++i) OK(zk.sync("/", kPatience));
  }

 private:
  struct Breakable : Transport {
    void open(const HostPort& server, Listener listener) override {
      failed = listener.failed;
      tcp->open(server, std::move(listener));
    }
    void send(std::string bytes) override { tcp->send(std::move(bytes)); }
    void close() override { tcp->close(); }

    std::shared_ptr<Transport> tcp;
    std::function<void(std::string_view)> failed;
  };
  ClientOptions options() {
    return {.transport = [this](const boost::asio::any_io_executor& executor) {
      auto transport = std::make_shared<Breakable>();
      transport->tcp = make_tcp_transport(executor);
      transport_ = transport;
      return transport;
    }};
  }

  std::weak_ptr<Breakable> transport_;

 public:
  BlockingClient zk;
};

Zxid leading_fence(BlockingClient& zk, const std::string& path) {
  return OK(Election(zk, path).leader()).fence;
}

void a_latch_hands_over_after_its_callbacks(const std::string& servers) {
  for (const bool in_on_lost : {true, false}) {
    Disconnectable client(servers);
    Mailbox<bool> entered, finish;
    const auto work = [&, first = true](auto...) mutable {
      if (!std::exchange(first, false)) return;
      entered.put(true);
      finish.take();
    };
    const LeaderLatch latch(client.zk, "/handover/callbacks",
                            in_on_lost ? LatchOptions{.lost_when = kAtOnce, .on_lost = work}
                                       : LatchOptions{.lost_when = kAtOnce, .on_gained = work});
    const Zxid fence = OK(latch.until_leader(kPatience));
    client.disconnect();
    entered.take();
    EXPECT(!latch.is_leader() && leading_fence(client.zk, "/handover/callbacks") == fence);
    finish.put(true);
    EXPECT(OK(latch.until_leader(kPatience)) > fence);
  }
}

void a_latch_hands_over_after_its_guards(const std::string& servers) {
  Disconnectable client(servers);
  auto latch =
      std::make_unique<LeaderLatch>(client.zk, "/handover/guards", LatchOptions{.lost_when = kAtOnce});
  OK(latch->until_leader(kPatience));
  LockGuard term = latch->hold();
  client.disconnect();
  EXPECT(term.is_lost() && !probed(latch->hold()) &&
         leading_fence(client.zk, "/handover/guards") == term.fence());
  EXPECT(OK(latch->until_leader(kPatience)) > term.fence());
  term = latch->hold();
  latch.reset();
  EXPECT(term.wait_lost(kPatience) && leading_fence(client.zk, "/handover/guards") == term.fence());
  OK(term.release());
  OK(Election(client.zk, "/handover/guards").campaign(kPatience));
}

void on_lost_may_wait_for_the_next_term(const std::string& servers) {
  Disconnectable client(servers);
  Mailbox<Zxid> next;
  const LeaderLatch latch(client.zk, "/handover/waits", {.lost_when = kAtOnce, .on_lost = [&] {
                                                           next.put(OK(latch.until_leader(kPatience)));
                                                         }});
  const Zxid fence = OK(latch.until_leader(kPatience));
  client.disconnect();
  EXPECT(next.take() > fence);
}

void a_destroyed_latch_does_not_wait_for_other_callbacks(const std::string& servers) {
  BlockingClient zk(servers);
  Mailbox<bool> entered, finish;
  const auto block = [&](Zxid) {
    entered.put(true);
    finish.take();
  };
  const LeaderLatch busy(zk, "/handover/busy", {.on_gained = block});
  entered.take();
  {
    const LeaderLatch latch(zk, "/handover/destroyed", {.on_gained = [](Zxid) {}});
    OK(latch.until_leader(kPatience));
  }
  OK(Election(zk, "/handover/destroyed").campaign(kPatience));
  finish.put(true);
}

// `attempt` calls a try_ function.
template <class Attempt>
void check_asking_again(Disconnectable& client, const Attempt& attempt) {
  auto mine = attempt();
  EXPECT(mine && probed(attempt()).busy());
  client.disconnect();
  in_threads(1, [&](int) { EXPECT(mine.value.is_lost() && probed(attempt()).busy()); });
  mine = attempt();
  EXPECT(mine);

  Mailbox<bool> started, finish;
  const std::jthread worker([&, theirs = std::move(mine.value)] {
    started.put(theirs.is_lost());
    finish.take();
  });
  EXPECT(!started.take());
  client.disconnect();
  EXPECT(probed(attempt()).busy());
  finish.put(true);
}

void asking_again_releases_only_the_threads_own_lost_guard(const std::string& servers) {
  Disconnectable client(servers);
  Lock lock(client.zk, "/again/lock", kFragile);
  Election election(client.zk, "/again/election", kFragile);
  ReadWriteLock shared(client.zk, "/again/shared", kFragile);
  Semaphore semaphore(client.zk, "/again/semaphore", 1, {.lost_when = kAtOnce});
  MultiLock both(client.zk, {"/again/b", "/again/a"}, kFragile);
  check_asking_again(client, [&] { return lock.try_acquire(); });
  check_asking_again(client, [&] { return Lock(client.zk, "/again/temporary", kFragile).try_acquire(); });
  check_asking_again(client, [&] { return election.try_campaign(); });
  check_asking_again(client, [&] { return shared.try_write(); });
  check_asking_again(client, [&] { return semaphore.try_acquire(); });
  check_asking_again(client, [&] { return both.try_acquire(); });

  const auto reader = shared.downgrade(OK(shared.write(kPatience)));
  client.disconnect();
  OK(shared.try_write());

  const auto guards = both.acquire(kPatience);
  OK(client.zk.remove(guards.value.all.at(0).path()));
  OK(both.try_acquire());
  EXPECT(guards.value.all.at(1).is_lost());
}

void a_moved_guard_belongs_to_the_thread_that_checks_it(const std::string& servers) {
  Disconnectable client(servers);
  Lock lock(client.zk, "/again/moved", {.lost_when = kAtOnce, .reentrant = true});
  Mailbox<bool> start;
  const std::jthread worker([&, guard = OK(lock.acquire(kPatience))] {
    start.take();
    EXPECT(guard.is_lost() && probed(lock.try_acquire()));
  });
  client.disconnect();
  EXPECT(probed(lock.try_acquire()).busy());
  start.put(true);
}

void a_guard_in_a_local_variable_needs_no_check(const std::string& servers) {
  Disconnectable client(servers);
  Lock lock(client.zk, "/again/local", {.lost_when = kAtOnce, .reentrant = true});
  const LockGuard outer = OK(lock.acquire(kPatience));
  client.disconnect();
  EXPECT(probed(OK(lock.try_acquire())).fence() > outer.fence());
}

void an_asynchronous_recipe_releases_only_its_own_lost_handles(const std::string& servers) {
  Disconnectable client(servers);
  const auto attempt = [&](auto& recipe) { return client.zk.run([&] { return recipe.try_acquire(); }); };
  const auto check = [&](auto recipe) {
    auto mine = attempt(recipe);
    EXPECT(mine && probed(attempt(recipe)).busy());
    client.disconnect();
    auto copy = recipe;
    EXPECT(probed(attempt(copy)).busy() && probed(attempt(recipe)));
  };
  check(recipes::Lock(client.zk.client(), "/async/lock", kFragile));
  check(recipes::Semaphore(client.zk.client(), "/async/semaphore", 1, {.lost_when = kAtOnce}));
  check(recipes::MultiLock(client.zk.client(), {"/async/a", "/async/b"}, kFragile));

  recipes::Lock shared(client.zk.client(), "/async/kept", kFragile);
  const recipes::Hold kept = OK(attempt(shared));
  kept.keep_until_released();
  client.disconnect();
  EXPECT(kept.is_lost() && probed(attempt(shared)).busy());
}

// The work could belong to another thread or coroutine than the request. `attempt` takes the Limits.
template <class Attempt>
void check_time_to_stop(BlockingClient& zk, const Attempt& attempt) {
  const auto held = OK(attempt(kPatience));
  auto last_held = std::chrono::steady_clock::now();
  // This stalls the heartbeats until the loss, which the session outlives.
  zk.call([&] {
    EXPECT(eventually([&] {
      const auto now = std::chrono::steady_clock::now();
      if (!held.is_lost()) last_held = now;
      return held.is_lost();
    }));
  });
  const std::chrono::milliseconds time_to_stop(zk.client()->negotiated_timeout_ms() / 4);
  EXPECT(eventually([&] { return static_cast<bool>(probed(attempt(time_to_stop / 4))); }));
  EXPECT(std::chrono::steady_clock::now() - last_held >= time_to_stop);
}

void asking_again_leaves_the_work_its_time_to_stop(const std::string& servers) {
  in_threads(2, [&](int index) {
    ClientOptions options{.renew_sessions = true};
    options.session.timeout_ms = 4000;
    BlockingClient zk(servers, options);
    if (index == 0) {
      Lock lock(zk, "/grace/blocking");
      return check_time_to_stop(zk, [&](const Limits& limits) { return lock.acquire(limits); });
    }
    recipes::Lock lock(zk.client(), "/grace/asynchronous");
    check_time_to_stop(zk,
                       [&](const Limits& limits) { return zk.run([&] { return lock.acquire(limits); }); });
  });
}

void a_shared_asynchronous_recipe_releases_no_handle(const std::string& servers) {
  Disconnectable client(servers);
  recipes::Semaphore pool(client.zk.client(), "/async/pool", 2, {.lost_when = kAtOnce});
  const auto attempt = [&] { return client.zk.run([&] { return pool.try_acquire(); }); };
  const recipes::Hold first = OK(attempt());
  const recipes::Hold second = OK(attempt());
  client.disconnect();
  EXPECT(first.is_lost() && second.is_lost() && probed(attempt()).busy());
}

void a_lost_queue_item_does_not_release_its_successor(const std::string& servers) {
  BlockingClient zk(servers);
  LockingQueue queue(zk, "/again/queue");
  OK(queue.put("item"));
  auto item = queue.take(kPatience);
  OK(zk.remove(item.value.mine.path()));
  item = queue.take(kPatience);
  OK(queue.finish(std::move(item.value)));
}

void asking_again_releases_a_lost_queue_item(const std::string& servers) {
  Disconnectable client(servers);
  LockingQueue queue(client.zk, "/again/item", kAtOnce);
  OK(queue.put("item"));
  auto item = queue.take(kPatience);
  client.disconnect();
  EXPECT(item && item.value.mine.is_lost());
  item = queue.take(kPatience);
  OK(queue.finish(std::move(item.value)));

  OK(queue.put("item"));
  OnClientThread<recipes::LockingQueue> asynchronous(client.zk);
  asynchronous.create("/again/item", kAtOnce);
  const auto lost = OK(asynchronous.run(&recipes::LockingQueue::take, kPatience));
  client.disconnect();
  EXPECT(lost.mine.is_lost() &&
         OK(asynchronous.run(&recipes::LockingQueue::take, kPatience)).name == lost.name);
}

void every_recipe_keeps_its_lock_through_a_reconnection(const std::string& servers) {
  Disconnectable client(servers);
  BlockingClient& zk = client.zk;
  ReadWriteLock shared(zk, "/kept/shared");
  const LockGuard reader = OK(shared.downgrade(OK(shared.write())));
  const LockGuard lease = OK(Semaphore(zk, "/kept/semaphore", 1).acquire());
  const LockGuard term = OK(Election(zk, "/kept/election").campaign());
  const auto both = OK(MultiLock(zk, {"/kept/a", "/kept/b"}).acquire());
  const LeaderLatch latch(zk, "/kept/latch");
  const Zxid fence = OK(latch.until_leader(kPatience));
  const SetPartitioner parts(zk, "/kept/parts", {"x"}, {.time_boundary_ms = 1});
  OK(parts.next_state(SetPartitioner::State::allocating, kPatience));
  client.disconnect();
  EXPECT(reader && lease && term && !both.is_lost() && latch.fence() == fence);
  EXPECT(parts.state() == SetPartitioner::State::acquired);
  // By default, they also have a node for kazoo and one for Curator.
  for (const char* path : {"/kept/shared", "/kept/election", "/kept/a", "/kept/latch"})
    EXPECT(OK(zk.exists(path)).num_children == 2);
}

// Each callback waits until all others have started, so none of them may wait for another's thread.
void no_callback_delays_a_loss(const std::string& servers) {
  Disconnectable client(servers);
  BlockingClient& zk = client.zk;
  std::atomic<int> gained = 0, started = 0;
  const auto meet = [&] {
    ++started;
    EXPECT(eventually([&] { return started >= 6; }));
  };
  const DataWatch slow(zk, "/loss/watched", [&](const auto&) { meet(); });
  EXPECT(eventually([&] { return started == 1; }));
  const LatchOptions options{.lost_when = kAtOnce, .on_gained = [&](Zxid) { ++gained; }, .on_lost = meet};
  const LeaderLatch first(zk, "/loss/a", options), second(zk, "/loss/b", options);
  const LockGuard one = OK(Lock(zk, "/loss/c", kFragile).acquire()),
                  two = OK(Lock(zk, "/loss/d", kFragile).acquire());
  const std::stop_callback on_one(one.lost(), meet), on_two(two.lost(), meet);
  const Subscription states = zk.listen_state([&](const ConnectionState& state) {
    if (state == ConnectionState::suspended) meet();
  });
  EXPECT(eventually([&] { return gained == 2; }));
  client.disconnect();
  EXPECT(one.is_lost() && two.lost().stop_requested());
  EXPECT(eventually([&] { return started == 6 && gained == 4; }));
}

void a_forked_child_leaves_the_locks_to_its_parent(const std::string& servers) {
  pid_t child = 0;
  {
    BlockingClient zk(servers);
    Lock lock(zk, "/fork/lock");
    LockGuard guard = OK(lock.acquire(kPatience));
    const LeaderLatch latch(zk, "/fork/latch", {.on_lost = [] {}});
    const Zxid fence = OK(latch.until_leader(kPatience));
    const Subscription watch = OK(zk.watch("/fork", [](const Event&) {}));
    child = ::fork();
    if (child == 0) {
      ::alarm(kPatience.count());
      ::close(STDERR_FILENO);  // is_leader() prints the reason
      EXPECT(zk.get("/").error_name() == "UsedAfterFork" &&
             zk.last_error().find("fork()") != std::string::npos);
      EXPECT(lock.acquire().forked() && Lock(zk, "/fork/other").acquire().forked() &&
             guard.release().forked());
      EXPECT(guard.is_lost() && guard.wait_lost() && !latch.is_leader() && latch.until_leader().forked());
    } else {
      int status = -1;
      EXPECT(::waitpid(child, &status, 0) == child && status == 0);
      EXPECT(guard && latch.fence() == fence && leading_fence(zk, "/fork/lock") == guard.fence());
    }
  }
  if (child == 0) std::_Exit(0);
}

void a_double_barrier_separates_its_rounds(const std::string& servers) {
  constexpr int kMembers = 4, kRounds = 40;
  {
    BlockingClient zk(servers);
    OK(DoubleBarrier(zk, "/rounds", 1).enter(kPatience));
    EXPECT(eventually([&] { return OK(zk.ephemerals("/rounds")).empty(); }));
    // The abandoned round has left `ready` behind.
    EXPECT(DoubleBarrier(zk, "/rounds", 2).enter(std::chrono::milliseconds(200)).timed_out());
    EXPECT(eventually([&] { return OK(zk.ephemerals("/rounds")).empty(); }));
  }
  std::atomic<int> arrived = 0, finished = 0;
  in_threads(kMembers, [&](int index) {
    BlockingClient zk(servers);
    DoubleBarrier kept(zk, "/rounds", kMembers);
    for (int round = 1; round <= kRounds; ++round) {
      DoubleBarrier fresh(zk, "/rounds", kMembers);
      DoubleBarrier& task = index % 2 == 0 ? kept : fresh;
      ++arrived;
      OK(task.enter(kPatience));
      EXPECT(arrived == round * kMembers);
      ++finished;
      OK(task.leave(kPatience));
      EXPECT(finished == round * kMembers);
    }
  });
}

// `attempt` calls a try_ function.
template <class Attempt>
void check_reentry(const Attempt& attempt) {
  auto outer = attempt();
  auto inner = attempt();
  EXPECT(outer && inner);
  outer = {};
  in_threads(1, [&](int) { EXPECT(probed(attempt()).busy()); });
  inner = {};
  in_threads(1, [&](int) { OK(attempt()); });
}

void every_lock_is_reentrant_for_its_thread(const std::string& servers) {
  BlockingClient zk(servers);
  Mailbox<bool> revoked;
  const LockOptions options{.reentrant = true, .on_revoke = [&] { revoked.put(true); }};
  Lock lock(zk, "/reentrant/lock", options);
  Election election(zk, "/reentrant/election", options);
  MultiLock both(zk, {"/reentrant/a", "/reentrant/b"}, options);
  ReadWriteLock shared(zk, "/reentrant/shared", options);
  check_reentry([&] { return lock.try_acquire(); });
  check_reentry([&] { return election.try_campaign(); });
  check_reentry([&] { return both.try_acquire(); });
  check_reentry([&] { return shared.try_write(); });

  LockGuard writer = OK(shared.write());
  OK(shared.try_read());
  const LockGuard reader = OK(shared.downgrade(std::move(writer)));
  const LockGuard again = OK(shared.try_read());
  EXPECT(again.path() == reader.path() && shared.write().err == ErrorCode::bad_arguments);
  OK(revoke(zk, reader.path()));
  EXPECT(revoked.take());
}

}  // namespace

Checks handover_checks() {
  return {
      {"handover: no callback delays a loss", no_callback_delays_a_loss},
      {"handover: a forked child leaves the locks to its parent",
       a_forked_child_leaves_the_locks_to_its_parent},
      {"handover: a double barrier separates its rounds", a_double_barrier_separates_its_rounds},
      {"handover: every lock is reentrant for its thread", every_lock_is_reentrant_for_its_thread},
      {"handover: a latch hands over after its callbacks", a_latch_hands_over_after_its_callbacks},
      {"handover: a latch hands over after its guards", a_latch_hands_over_after_its_guards},
      {"handover: on lost may wait for the next term", on_lost_may_wait_for_the_next_term},
      {"handover: a destroyed latch does not wait for other callbacks",
       a_destroyed_latch_does_not_wait_for_other_callbacks},
      {"handover: asking again releases only the threads own lost guard",
       asking_again_releases_only_the_threads_own_lost_guard},
      {"handover: asking again leaves the work its time to stop",
       asking_again_leaves_the_work_its_time_to_stop},
      {"handover: a moved guard belongs to the thread that checks it",
       a_moved_guard_belongs_to_the_thread_that_checks_it},
      {"handover: a guard in a local variable needs no check", a_guard_in_a_local_variable_needs_no_check},
      {"handover: a shared asynchronous recipe releases no handle",
       a_shared_asynchronous_recipe_releases_no_handle},
      {"handover: an asynchronous recipe releases only its own lost handles",
       an_asynchronous_recipe_releases_only_its_own_lost_handles},
      {"handover: a lost queue item does not release its successor",
       a_lost_queue_item_does_not_release_its_successor},
      {"handover: asking again releases a lost queue item", asking_again_releases_a_lost_queue_item},
      {"handover: every recipe keeps its lock through a reconnection",
       every_recipe_keeps_its_lock_through_a_reconnection},
  };
}

}  // namespace paddock::checks
