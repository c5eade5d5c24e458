// The recipes of paddock::blocking, each shared by several threads.
#include <atomic>
#include <optional>

#include "checks.h"
#include "client/connection/tcp_transport.h"
#include "client/recipes/blocking.h"
#include "protocol/jute/codec.h"

namespace paddock::checks {
namespace {

using namespace paddock::blocking;
using namespace std::chrono_literals;
using Strings = std::vector<std::string>;

void locks_exclude_the_threads_that_share_them(const std::string& servers) {
  BlockingClient zk(servers);
  Lock lock(zk, "/exclude/lock", {.reentrant = true});
  ReadWriteLock shared(zk, "/exclude/shared");
  MultiLock both(zk, {"/exclude/b", "/exclude/a"});
  Semaphore semaphore(zk, "/exclude/semaphore", 2);
  std::atomic<int> in_lock = 0, in_shared = 0, in_both = 0, in_semaphore = 0;
  const auto stay = [&](std::atomic<int>& inside, int most) {
    EXPECT(++inside <= most);
    OK(zk.sync("/"));
    --inside;
  };
  in_threads(4, [&](int) {
    for (int i = 0; i < 3; ++i) {
      {
        const LockGuard outer = OK(lock.acquire(kPatience));
        const LockGuard inner = OK(lock.try_acquire());
        EXPECT(outer && inner.fence() == outer.fence() && !OK(lock.contenders()).empty());
        stay(in_lock, 1);
      }
      LockGuard writer = OK(shared.write());
      stay(in_shared, 1);
      LockGuard reader = OK(shared.downgrade(std::move(writer)));
      OK(reader.release());
      EXPECT(!reader && probed(OK(shared.read())));
      if (const auto guards = both.acquire()) stay(in_both, 1);
      const LockGuard lease = OK(semaphore.acquire());
      EXPECT(OK(semaphore.holders()).size() <= 2);
      stay(in_semaphore, 2);
    }
  });
}

void a_guard_releases_and_reports_a_loss(const std::string& servers) {
  BlockingClient zk(servers), other(servers);
  Mailbox<bool> revoked;
  Lock lock(zk, "/guard", {.on_revoke = [&] { revoked.put(true); }});
  Lock rival(other, "/guard");
  EXPECT(probed(OK(lock.acquire())));
  // No other contender remains, so the only alternative to success is the limit of the single attempt.
  const Outcome<LockGuard> at_once = Lock(other, "/guard-free").acquire(0s);
  EXPECT(!at_once.busy() && (at_once || at_once.timed_out()));
  EXPECT(probed(OK(rival.try_acquire())));

  LockGuard guard = OK(lock.acquire());
  OK(revoke(other, guard.path()));
  EXPECT(revoked.take() && !guard.wait_lost(1ms));
  OK(other.remove(guard.path()));
  EXPECT(guard.wait_lost(kPatience) && guard.is_lost() && guard.set_data("").err == ErrorCode::no_node);
  in_threads(2, [&](int) { OK(guard.release()); });
  EXPECT(LockGuard().is_lost() && LockGuard().release());
}

void simultaneous_attempts_get_free_leases(const std::string& servers) {
  BlockingClient zk(servers);
  Semaphore semaphore(zk, "/attempts", 3);
  std::vector<Outcome<LockGuard>> attempts(5);
  in_threads(5, [&](int index) { attempts[static_cast<size_t>(index)] = semaphore.try_acquire(); });
  EXPECT(std::count_if(attempts.begin(), attempts.end(), [](const auto& one) { return one.busy(); }) == 2);
  EXPECT(OK(semaphore.holders()).size() == 3);
}

void a_leader_changes_its_value_without_resigning(const std::string& servers) {
  BlockingClient zk(servers), other(servers);
  Election ann(zk, "/election", {.naming = Naming::bridge, .identifier = "ann"});
  Election bob(other, "/election", {.identifier = "bob"});
  Mailbox<std::string> seen;
  const Subscription observing = bob.observe(
      [&](const std::optional<Leader>& leader) { seen.put(leader ? leader->identifier : "nobody"); });
  EXPECT(seen.take() == "nobody" && ann.proclaim("early").err == ErrorCode::no_node);
  LockGuard leadership = OK(ann.campaign());
  EXPECT(seen.take() == "ann");
  const std::jthread rival([&] {
    const LockGuard term = OK(bob.campaign());
    seen.skip_until("bob");
  });
  OK(ann.proclaim("ann:1"));
  EXPECT(seen.take() == "ann:1" && bob.proclaim("no").err == ErrorCode::no_node);
  OK(leadership.set_data("ann:2"));
  EXPECT(seen.take() == "ann:2" && leadership && OK(bob.leader()) == Leader{"ann:2", leadership.fence()});
  int renamed = 0;
  const Children nodes = OK(zk.children("/election"));
  for (const std::string& name : nodes.names) renamed += OK(zk.get("/election/" + name)).data == "ann:2";
  EXPECT(renamed == 2);  // both nodes of the bridge
  OK(leadership.release());
  EXPECT(ann.proclaim("late").err == ErrorCode::no_node);
}

void a_latch_leads_again_after_a_loss(const std::string& servers) {
  BlockingClient zk(servers);
  Mailbox<std::string> told;
  LeaderLatch latch(zk, "/latch",
                    {.on_gained = [&](Zxid) { told.put("gained"); }, .on_lost = [&] { told.put("lost"); }});
  in_threads(3, [&](int) {
    const Zxid fence = OK(latch.until_leader(kPatience));
    EXPECT(latch.fence() == fence && latch.is_leader());
  });
  OK(latch.proclaim("10.0.0.7"));
  EXPECT(OK(Election(zk, "/latch").leader()) == Leader{"10.0.0.7", latch.fence().value_or(Zxid())});
  OK(zk.remove(OK(Lock(zk, "/latch").nodes()).at(0)));
  EXPECT(told.take() == "gained" && told.take() == "lost" && told.take() == "gained");
  EXPECT(LeaderLatch(zk, "no slash").until_leader().err == ErrorCode::bad_arguments);
}

void threads_share_barriers_counters_and_queues(const std::string& servers) {
  BlockingClient zk(servers);
  Barrier gate(zk, "/data/gate");
  Counter counter(zk, "/data/counter");
  SharedValue value(zk, "/data/value");
  Queue queue(zk, "/data/queue");
  LockingQueue work(zk, "/data/work");
  OK(gate.raise());
  OK(counter.set(10));
  OK(work.put_all({"1", "2", "3"}));
  std::atomic<int> sum = 0;
  in_threads(3, [&](int index) {
    DoubleBarrier task(zk, "/data/task", 3);
    OK(task.enter(kPatience));
    if (index == 0) OK(gate.lower());
    OK(gate.wait(kPatience));
    OK(counter.add(1));
    for (SharedValue::Seen seen = OK(value.get()); !value.try_set(seen, seen.data + "x");)
      seen = OK(value.get());
    OK(queue.put("10"));
    sum += std::stoi(OK(queue.take(kPatience)));
    OK(work.take(kPatience));  // returns to the queue
    LockingQueue::Taken item = OK(work.take(kPatience));
    sum += std::stoi(item.data);
    OK(work.finish(std::move(item)));
    OK(task.leave(kPatience));
  });
  EXPECT(sum == 36 && OK(counter.get()) == 13 && OK(value.get()).data == "xxx");
  EXPECT(OK(queue.size()) == 0 && queue.try_take().err == ErrorCode::no_node);
  EXPECT(work.finish({}).err == ErrorCode::bad_arguments);
}

void a_lease_has_one_holder(const std::string& servers) {
  BlockingClient zk(servers);
  std::atomic<int> single = 0, of_two = 0;
  in_threads(3, [&](int index) {
    const LeaseOptions who{.identifier = std::to_string(index)};
    single += OK(Lease(zk, "/lease/one", 1h, who).obtain()).ours;
    of_two += OK(MultiLease(zk, "/lease/two", 2, 1h, who).obtain()).ours;
  });
  EXPECT(single == 1 && of_two == 2);
  const std::string holder = OK(Lease(zk, "/lease/one", 1h).look()).value_or(LeaseRecord()).holder;
  Lease lease(zk, "/lease/one", 1h, {.identifier = holder});
  OK(lease.give_back());
  EXPECT(!OK(lease.look()));
}

void caches_are_read_while_they_change(const std::string& servers) {
  BlockingClient zk(servers);
  Mailbox<std::string> data;
  Mailbox<size_t> children;
  std::atomic<int> changes = 0;
  const DataWatch data_watch(zk, "/cache/node",
                             [&](const auto& node) { data.put(node ? node->data : "none"); });
  const ChildrenWatch children_watch(zk, "/cache/group",
                                     [&](const auto& names) { children.put(names ? names->size() : 0); });
  const TreeCache cache(zk, "/cache",
                        [&](TreeCache::Change, const std::string&, const NodeData&) { ++changes; });
  OK(cache.until_ready());
  const std::jthread reader([&](const std::stop_token& stop) {
    while (!stop.stop_requested())
      EXPECT(cache.nodes().size() < 10 && cache.is_complete() && cache.error() == ErrorCode::ok);
  });
  {
    PersistentNode node(zk, "/cache/node", "a");
    const Member ann(zk, "/cache/group", "ann");
    in_threads(2, [&](int) { OK(node.until_present()), node.set_data("b"), OK(ann.until_present()); });
    data.skip_until("b");
    children.skip_until(1);
    EXPECT(node.is_present() && ann.is_present() && OK(members(zk, "/cache/group")) == Strings{"ann"});
    EXPECT(eventually(
        [&] { return cache.find("/cache/node").value_or(NodeData()).data == "b" && changes > 0; }));
  }
  data.skip_until("none");
  children.skip_until(0);
  EXPECT(TreeCache(zk, "no slash").until_ready().err == ErrorCode::bad_arguments);
}

void a_provider_picks_while_instances_change(const std::string& servers) {
  BlockingClient zk(servers);
  OK(zk.create_with_parents("/services/web/junk", "no JSON"));
  Mailbox<size_t> sizes;
  Mailbox<std::string> skipped;
  const PassedOver skip = [&](const std::string& id, const std::string&) { skipped.put(id); };
  ServiceProvider provider(
      zk, "/services", "web",
      {.on_change = [&](const auto& all) { sizes.put(all.size()); }, .passed_over = skip});
  EXPECT(provider.ready(kPatience) && !provider.pick() && skipped.take() == "junk");
  ServiceInstance steady = make_service_instance("web", "10.0.0.1", 80);
  ServiceRegistration first(zk, "/services", steady);
  sizes.skip_until(1);
  in_threads(3, [&](int index) {
    for (int i = 0; i < 5; ++i) {
      ServiceRegistration passing(zk, "/services", make_service_instance("web", "10.0.0.2", index));
      OK(passing.registered());
      const std::optional<ServiceInstance> picked = provider.pick();
      EXPECT(picked && !provider.instances().empty() && passing.is_registered());
      if (picked->id != steady.id) provider.note_error(*picked);
      OK(passing.unregister());
    }
  });
  steady.port = 81;
  OK(first.update(steady));
  EXPECT(OK(service_instance(zk, "/services", "web", steady.id)) == steady);
  EXPECT(OK(service_instances(zk, "/services", "web", {}, skip)).size() == 1 && skipped.take() == "junk");
  EXPECT(OK(service_names(zk, "/services")) == Strings{"web"});
  OK(remove_service_instance(zk, "/services", "web", "junk"));
}

void partitioners_divide_a_set(const std::string& servers) {
  using State = SetPartitioner::State;
  BlockingClient zk(servers);
  SetPartitioner ann(zk, "/parts", {"x", "y"}, 1ms, {.identifier = "ann"});
  EXPECT(OK(ann.next_state(State::allocating)) == State::acquired && ann.parts().size() == 2);
  const SetPartitioner bob(zk, "/parts", {"x", "y"}, 1ms, {.identifier = "bob"});
  const std::jthread second([&] { EXPECT(OK(bob.next_state(State::allocating)) == State::acquired); });
  EXPECT(OK(ann.next_state(State::acquired)) == State::release);
  ann.release_set();
  EXPECT(eventually([&] { return ann.state() == State::acquired && bob.state() == State::acquired; }));
  EXPECT(ann.parts().at(0).item == "x" && bob.parts().at(0).item == "y" && ann.error() == ErrorCode::ok);
  // The asynchronous class, too, may be created and destroyed beside a BlockingClient.
  const recipes::SetPartitioner passing(zk.client(), "/other-parts", {"z"});
}

void watches_recover_after_an_acl_hid_a_change(const std::string& servers) {
  BlockingClient zk(servers), admin(servers, {.credentials = {digest_credential("admin", "secret")}});
  const std::vector<OwnedAcl> hidden = {creator_acl()}, visible = {world_acl()};
  OK(admin.create("/hidden", "old"));
  OK(admin.create("/denied", "value", {CreateMode::persistent, hidden}));
  Mailbox<std::string> data, denied;
  Mailbox<size_t> children;
  const DataWatch data_watch(zk, "/hidden", [&](const auto& node) { data.put(node->data); });
  const ChildrenWatch children_watch(zk, "/hidden", [&](const auto& names) { children.put(names->size()); });
  const TreeCache cache(zk, "/hidden");
  const DataWatch denied_watch(
      zk, "/denied", [&](const auto& node) { denied.put(node->data); },
      [&](ErrorCode err) { denied.put(std::string(name_of(err))); });
  OK(cache.until_ready(kPatience));
  EXPECT(data.take() == "old" && children.take() == 0 && denied.take() == "NoAuth");

  OK(admin.set_acl("/hidden", hidden));
  OK(admin.set("/hidden", "new"));
  OK(admin.create("/hidden/child", "", {CreateMode::persistent, hidden}));
  for (const char* path : {"/hidden/child", "/hidden", "/denied"}) OK(admin.set_acl(path, visible));
  EXPECT(data.take() == "new" && children.take() == 1 && denied.take() == "value");
  EXPECT(eventually([&] {
    return cache.find("/hidden").value_or(NodeData()).data == "new" && cache.find("/hidden/child");
  }));
  zk.close();
  EXPECT(denied.take() == "SessionExpired");
  EXPECT(eventually([&] { return cache.error() == ErrorCode::session_expired; }));
}

void recipes_remove_their_watches(const std::string& servers) {
  BlockingClient zk(servers), other(servers);
  const LockGuard held = OK(Lock(other, "/tidy/lock").acquire());
  const LockGuard lease = OK(Semaphore(other, "/tidy/semaphore", 1).acquire());
  OK(Barrier(other, "/tidy/gate").raise());
  OK(other.create("/tidy/taken", "", CreateMode::ephemeral));
  OK(zk.wait_connected(kPatience));
  Queue queue(zk, "/tidy/queue");
  LockingQueue work(zk, "/tidy/work");
  EXPECT(!probed(Lock(zk, "/tidy/lock").acquire(200ms)) && !Barrier(zk, "/tidy/gate").wait(200ms));
  EXPECT(!probed(Semaphore(zk, "/tidy/semaphore", 1).acquire(200ms)));
  EXPECT(!queue.take(200ms) && !queue.try_take() && !probed(work.take(200ms)));
  EXPECT(!DoubleBarrier(zk, "/tidy/double", 2).enter(200ms));
  EXPECT(PersistentNode(zk, "/tidy/taken", "").until_present(kPatience).err == ErrorCode::node_exists);
  {
    Mailbox<bool> seen;
    const Subscription observer = Election(zk, "/tidy/lock").observe([&](const auto&) { seen.put(true); });
    seen.take();
  }
  for (const std::string& path :
       Strings{held.path(), "/tidy/lock", "/tidy/semaphore", "/tidy/gate", "/tidy/queue",
               "/tidy/work/entries", "/tidy/work/taken", "/tidy/double/ready", "/tidy/taken"}) {
    const std::string request = jute::encoded(PathTypeRequest{path, static_cast<int32_t>(WatcherType::any)});
    EXPECT(eventually([&] { return zk.raw(OpCode::check_watches, request).err == ErrorCode::no_watcher; }));
  }
  EXPECT(eventually([&] { return OK(zk.ephemerals()).empty(); }));
}

struct CountingTransport : Transport {
  void open(const HostPort& server, Listener listener) override {
    listener.received = [this, received = listener.received](std::string_view bytes) {
      *total += bytes.size();
      received(bytes);
    };
    tcp->open(server, std::move(listener));
  }
  void send(std::string bytes) override { tcp->send(std::move(bytes)); }
  void close() override { tcp->close(); }

  std::shared_ptr<Transport> tcp;
  std::atomic<size_t>* total = nullptr;
};

// Two consumers take turns while a producer adds items. One listing of 2,000 items has 48,000 bytes.
void a_backlog_is_not_listed_for_each_item(const std::string& servers) {
  std::atomic<size_t> received = 0;
  BlockingClient producer(servers);
  BlockingClient zk(servers, {.transport = [&](const boost::asio::any_io_executor& executor) {
                      auto transport = std::make_shared<CountingTransport>();
                      transport->tcp = make_tcp_transport(executor);
                      transport->total = &received;
                      return transport;
                    }});
  Strings backlog;
  for (int i = 0; i < 2000; ++i) backlog.push_back(std::to_string(i));
  const auto drain = [&](const std::string& path, const std::function<std::string(int consumer)>& take) {
    OK(LockingQueue(producer, path).put_all(backlog));
    Queue entries(producer, path + "/entries");
    EXPECT(take(0) == "0" && take(1) == "1");
    const size_t before = received;
    for (int i = 2; i < 22; ++i) {
      OK(entries.put("late"));
      EXPECT(take(i % 2) == std::to_string(i));
    }
    EXPECT(received - before < 48'000);
    for (const char* urgent : {"of a new priority", "of a known priority"}) {
      OK(entries.put(urgent, 7));
      EXPECT(take(0) == urgent);
    }
    EXPECT(take(1) == "22");
  };
  Queue first(zk, "/backlog/plain/entries"), second(zk, "/backlog/plain/entries");
  drain("/backlog/plain", [&](int consumer) {
    Queue& queue = consumer == 0 ? first : second;
    EXPECT(OK(queue.size()) == OK(producer.exists("/backlog/plain/entries")).num_children);
    return OK(queue.take(kPatience));
  });
  LockingQueue one(zk, "/backlog/locking"), two(zk, "/backlog/locking");
  drain("/backlog/locking", [&](int consumer) {
    LockingQueue& queue = consumer == 0 ? one : two;
    LockingQueue::Taken item = OK(queue.take(kPatience));
    std::string data = item.data;
    OK(queue.finish(std::move(item)));
    return data;
  });
}

}  // namespace

Checks recipe_checks() {
  return {
      {"watches recover after an ACL hid a change", watches_recover_after_an_acl_hid_a_change},
      {"recipes remove their watches", recipes_remove_their_watches},
      {"a backlog is not listed for each item", a_backlog_is_not_listed_for_each_item},
      {"locks exclude the threads that share them", locks_exclude_the_threads_that_share_them},
      {"a guard releases and reports a loss", a_guard_releases_and_reports_a_loss},
      {"simultaneous attempts get free leases", simultaneous_attempts_get_free_leases},
      {"a leader changes its value without resigning", a_leader_changes_its_value_without_resigning},
      {"a latch leads again after a loss", a_latch_leads_again_after_a_loss},
      {"threads share barriers, counters and queues", threads_share_barriers_counters_and_queues},
      {"a lease has one holder", a_lease_has_one_holder},
      {"caches are read while they change", caches_are_read_while_they_change},
      {"a provider picks while instances change", a_provider_picks_while_instances_change},
      {"partitioners divide a set", partitioners_divide_a_set},
  };
}

}  // namespace paddock::checks
