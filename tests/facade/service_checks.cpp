// Checks of what a long-running service needs: leadership through outages, status, profiles, minimum holds,
// and errors that name their cause.
#include <sys/stat.h>

#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <limits>
#include <optional>

#include "checks.h"

namespace paddock::checks {
namespace {

using Clock = std::chrono::steady_clock;
using State = ConnectionStatus::State;
namespace fs = std::filesystem;

bool contains(const std::string& text, std::string_view part) {
  return text.find(part) != std::string::npos;
}

class Warnings {
 public:
  auto hook() {
    return [this](LogLevel level, std::string_view line) {
      if (level == LogLevel::warning) lines_.put(std::string(line));
    };
  }
  void expect_line(std::string_view part) {
    while (!contains(lines_.take(), part)) continue;
  }

 private:
  Mailbox<std::string> lines_;
};

void no_work(const LockScope&) {}
void forbidden_work(const LockScope&) {
  EXPECT(false);
}

void restart_ends_only_the_term(Server& server) {
  Warnings warnings;
  const auto zk = connect(server.address(), {.log = warnings.hook()});
  OK(zk.create("/progress", ""));
  std::vector<Fence> terms;
  Clock::time_point failed;
  OK(zk.lead("/election", std::stop_token(), [&](const LockScope& leader) {
    terms.push_back(leader.fence());
    if (terms.size() > 1) EXPECT(Clock::now() - failed >= 1s);
    if (terms.size() == 1) {
      server.cut_off();
      const Expected<> written = leader.set("/progress", "sent", 1s);
      FAILS(unknown_outcome, written);
      server.stop();
      server.reconnect();
      server.start();
      OK(leader.get("/"));  // the connection is back when the work throws
      failed = Clock::now();
      written.value();
    } else if (terms.size() == 2) {
      server.restart();
      failed = Clock::now();
      throw Error(Errc::unavailable, "a read during the restart");
    }
  }));
  EXPECT(terms.size() == 3 && terms[0] < terms[1] && terms[1] < terms[2]);
  warnings.expect_line("a new campaign follows (the work threw: set /progress: no response arrived");
  warnings.expect_line("(the work threw: a read during the restart)");
  EXPECT(zk.get("/progress")->version <= 1);
  await_children(zk, "/election", 0);
}

void silent_partition_ends_only_the_term(Server& server) {
  Warnings warnings;
  const auto zk = connect(server.address("leader"), {.session_timeout = 6s, .log = warnings.hook()});
  std::optional<std::jthread> healer;
  int terms = 0;
  OK(zk.lead("/election", std::stop_token(), [&](const LockScope& leader) {
    if (++terms == 2) return;
    server.cut_off("leader");
    healer.emplace([&] {
      warnings.expect_line("the work threw");
      server.reconnect("leader");
    });
    leader.set("/progress", "", 10ms).value();
  }));
  EXPECT(terms == 2);
}

void unanswered_calls_end_only_the_term(Server& server) {
  Warnings warnings;
  const auto zk = connect(server.address(), {.log = warnings.hook()});
  int terms = 0;
  OK(zk.lead("/election", std::stop_token(), [&](const LockScope&) {
    if (++terms < 3) throw Error(terms == 1 ? Errc::unknown_outcome : Errc::unavailable, "a stall");
  }));
  EXPECT(terms == 3);
  warnings.expect_line("a new campaign follows (the work threw: a stall)");
}

void instances_are_registered_and_watched(Server& server) {
  using Instances = std::vector<InstanceInfo>;
  const auto zk = connect(server.address());
  const auto consumer = connect(server.address());
  Mailbox<Instances> seen;
  const Registration watch =
      consumer.watch_instances("web", [&](const Expected<Instances>& now) { seen.put(now.value()); });
  EXPECT(seen.take().empty());
  const InstanceInfo here{"10.0.0.7", 80, {"v2"}, {{"zone", "b"}}};
  InstanceRegistration instance = zk.register_instance("web", here).value();
  EXPECT(seen.take() == Instances{here} && consumer.instances("web").value() == Instances{here});
  // A leader reports the loss of its lock in this way.
  FAILS(lost, zk.with_lock("/lock", kPatience, [&](const LockScope& lock) {
    delete_lock_node(consumer, "/lock");
    await(lock.lost());
    FAILS(lost, instance.set_healthy(false));
  }));
  EXPECT(seen.take().empty());
  server.expire_session(zk);
  await_children(consumer, "/services/web", 1);
  EXPECT(consumer.instances("web")->empty());
  OK(instance.set_healthy(true));
  EXPECT(seen.take() == Instances{here});
  instance = {};
  EXPECT(zk.children("/services/web")->empty());
  FAILS(closed, instance.set_healthy(true));
  FAILS(bad_arguments, zk.register_instance("web", {"10.0.0.7", 65536}));
  instance = zk.register_instance("web", here).value();
  zk.close();
  FAILS(closed, instance.set_healthy(false));
}

void interruptions_excuse_nothing_else(Server& server) {
  const auto zk = connect(server.address());
  const auto throw_after_restart = [&](Errc code) {
    return [&server, code](const LockScope&) {
      server.restart();
      throw Error(code, "from the work");
    };
  };
  for (const Errc code : {Errc::no_node, Errc::lost})
    EXPECT(thrown_by([&] { zk.lead("/election", std::stop_token(), throw_after_restart(code)); }) == code);
  EXPECT(thrown_by([&] { zk.with_lock("/lock", kPatience, throw_after_restart(Errc::unknown_outcome)); }) ==
         Errc::unknown_outcome);
  std::stop_source shutdown;
  OK(zk.lead("/election", shutdown, [&](const LockScope& leader) {
    EXPECT(!shutdown.stop_requested());
    server.restart();
    OK(leader.get("/"));
    shutdown.request_stop();
    throw Error(Errc::unknown_outcome, "the last write");
  }));
}

void close_names_running_work(Server& server) {
  Warnings warnings;
  const auto zk = connect(server.address(), {.log = warnings.hook()});
  const auto other = connect(server.address());
  FAILS(closed, zk.with_lock("/locks/slow", kPatience, [&](const LockScope&) {
    zk.close();
    warnings.expect_line("close: the work under /locks/slow is still running");
    FAILS(timeout, other.with_lock("/locks/slow", 0s, forbidden_work));
  }));
  OK(other.with_lock("/locks/slow", 0s, no_work));
}

void status_shows_every_change(Server& server) {
  server.cut_off();
  const auto zk = connect(server.address(), {.log = [](LogLevel, std::string_view) {}});
  EXPECT(zk.status().value() == ConnectionStatus{State::connecting, 0});
  Mailbox<ConnectionStatus> seen;
  Mailbox<bool> unblock;
  const Registration watch = zk.watch_status([&](const Expected<ConnectionStatus>& status) {
    seen.put(status.value());
    if (status->state == State::connecting) unblock.take();
  });
  EXPECT(to_string(seen.take().state) == "connecting");
  server.reconnect();
  OK(zk.get("/"));
  const int64_t first = zk.status()->session_id;
  OK(zk.with_lock("/lock", kPatience, [&](const LockScope&) {
    EXPECT(first != 0 && zk.exists("/lock/" + zk.children("/lock")->at(0))->owner_session == first);
  }));
  server.restart();
  OK(zk.get("/"));
  server.expire_session(zk);
  unblock.put(true);
  const ConnectionStatus connected{State::connected, first, server.address()};
  const ConnectionStatus suspended{State::suspended, first};
  for (const auto& wanted :
       {connected, suspended, connected, suspended, ConnectionStatus{State::expired, first}})
    EXPECT(seen.take() == wanted);
  const ConnectionStatus renewed = seen.take();
  EXPECT(renewed.state == State::connected && renewed.session_id != first && renewed == zk.status().value());
  zk.close();
  FAILS(closed, zk.status());
  Errc late = Errc::ok;
  const Registration closed = zk.watch_status([&](const auto& status) { late = status.code(); });
  EXPECT(late == Errc::closed);
}

void status_reports_a_rejected_login(Server& server) {
  const auto zk = connect(server.address(), {.login = UserLogin{UserLogin::Method::sasl, "nobody", "wrong"}});
  Mailbox<Errc> seen;
  const Registration watch = zk.watch_status([&](const auto& status) { seen.put(status.code()); });
  seen.skip_until(Errc::auth_failed);
  FAILS(auth_failed, zk.status());
}

void children_are_watched(Server& server) {
  const auto zk = connect(server.address(), {.log = [](LogLevel, std::string_view) {}});
  const auto other = connect(server.address(), {.layout = LockLayout::curator});
  Mailbox<Names> seen;
  const Registration watch = zk.watch_children("/services/web", [&](const Expected<Names>& names) {
    seen.put(names ? names.value() : Names{names.code() == Errc::no_node ? "missing" : names.message()});
  });
  EXPECT(seen.take() == Names{"missing"});
  OK(other.create("/services/web/b", ""));
  Registration instance = other.join("/services/web", "a").value();
  seen.skip_until({"a", "b"});
  server.expire_session(zk);
  instance = Registration();
  seen.skip_until({"b"});
  OK(other.multi({WriteOp::remove("/services/web/b"), WriteOp::remove("/services/web")}));
  seen.skip_until({"missing"});
}

void kept_nodes_are_watched(Server& server) {
  using Nodes = std::map<std::string, Node>;
  const auto zk = connect(server.address(), {.log = [](LogLevel, std::string_view) {}});
  const auto other = connect(server.address());
  Mailbox<Nodes> seen;
  const Registration watch = zk.watch_child_nodes("/hosts", [&](const Expected<Nodes>& nodes) {
    if (nodes) seen.put(nodes.value());
  });
  Registration kept = zk.keep_node("/hosts/a", "1").value();
  FAILS(node_exists, zk.keep_node("/hosts/a", "2"));
  FAILS(node_exists, other.keep_node("/hosts/a", "2"));
  OK(other.set("/hosts/b", "old"));
  seen.skip_until({{"a", {"1", 0}}, {"b", {"old", 0}}});
  server.expire_session(zk);
  OK(other.set("/hosts/b", "new"));
  await_children(other, "/hosts", 2);
  seen.skip_until({{"a", {"1", 0}}, {"b", {"new", 1}}});
  kept = {};
  FAILS(no_node, zk.get("/hosts/a"));
  seen.skip_until({{"b", {"new", 1}}});
  kept = zk.keep_node("/hosts/a", "2").value();
  zk.close();
  await_children(other, "/hosts", 1);
}

void a_tree_is_watched(Server& server) {
  using Nodes = std::map<std::string, Node>;
  const auto zk = connect(server.address(), {.log = [](LogLevel, std::string_view) {}});
  const auto other = connect(server.address());
  Mailbox<Nodes> seen;
  const Registration watch = zk.watch_tree("/a", [&](const Expected<Nodes>& nodes) {
    if (nodes.code() != Errc::unavailable) seen.put(nodes ? nodes.value() : Nodes());
  });
  EXPECT(seen.take().empty());
  OK(other.set("/a/b/c", "1"));
  seen.skip_until({{"/a", {}}, {"/a/b", {}}, {"/a/b/c", {"1", 0}}});
  server.expire_session(zk);
  OK(other.multi({WriteOp::remove("/a/b/c"), WriteOp::set("/a", "2"), WriteOp::create("/a/d", "")}));
  seen.skip_until({{"/a", {"2", 1}}, {"/a/b", {}}, {"/a/d", {}}});
  OK(other.multi({WriteOp::remove("/a/b"), WriteOp::remove("/a/d"), WriteOp::remove("/a")}));
  seen.skip_until({});
}

void callbacks_have_the_callers_signal_mask(Server& server) {
  const auto zk = connect(server.address(), {.log = [](LogLevel, std::string_view) {}});
  sigset_t own;
  sigemptyset(&own);
  sigaddset(&own, SIGUSR1);
  pthread_sigmask(SIG_SETMASK, &own, nullptr);
  Mailbox<bool> has_own_mask;
  const auto look = [&] {
    sigset_t now;
    pthread_sigmask(SIG_BLOCK, nullptr, &now);
    has_own_mask.put(sigismember(&now, SIGUSR1) == 1 && sigismember(&now, SIGTERM) == 0);
  };
  const Registration watch = zk.watch("/missing", [&](const Expected<Node>&) { look(); });
  EXPECT(has_own_mask.take());
  FAILS(lost, zk.with_lock("/lock", kPatience, [&](const LockScope& lock) {
    const std::stop_callback at_loss(lock.lost(), look);
    server.expire_session(zk);
    EXPECT(has_own_mask.take());
  }));
}

void a_kept_node_changes_its_data(Server& server) {
  const auto zk = connect(server.address());
  NodeRegistration kept = zk.keep_node("/tree/a", "1").value();
  OK(kept.set("2"));
  FAILS(bad_arguments, zk.multi({WriteOp::set("/tree/a", "undone")}));
  FAILS(bad_arguments, zk.remove_tree("/tree"));
  EXPECT(zk.get("/tree/a").value() == Node{"2", 1});
  kept = Registration();
  FAILS(closed, kept.set("3"));
  OK(zk.remove_tree("/tree"));
  FAILS(no_node, zk.get("/tree"));
  FAILS(bad_arguments, zk.remove_tree("/zookeeper"));
}

void threads_share_ids_and_a_barrier(Server& server) {
  const auto zk = connect(server.address());
  FAILS(bad_arguments, zk.barrier("/phase", 0, kPatience));
  FAILS(bad_arguments, zk.next_id("/ids", 0));
  Mailbox<int64_t> ids;
  std::vector<std::jthread> threads(3);
  for (auto& thread : threads) {
    thread = std::jthread([&] {
      ids.put(zk.next_id("/ids", 10).value());
      OK(zk.barrier("/phase", 3, kPatience));
      EXPECT(zk.add("/ids", 0).value() == 30);
    });
  }
  threads.clear();
  EXPECT(ids.take() + ids.take() + ids.take() == 1 + 11 + 21);
}

void one_of_concurrent_keepers_gets_the_node(Server& server) {
  const auto zk = connect(server.address());
  Mailbox<Expected<Registration>> results;
  std::vector<std::jthread> threads;
  for (const char* data : {"1", "2", "3", "4"})
    threads.emplace_back([&, data] { results.put(zk.keep_node("/a", data)); });
  threads.clear();
  int kept = 0;
  for (int count = 0; count < 4; ++count) kept += results.take().code() == Errc::ok ? 1 : 0;
  EXPECT(kept == 1);
}

void the_leader_is_watched(Server& server) {
  const auto zk = connect(server.address(), {.log = [](LogLevel, std::string_view) {}});
  Mailbox<std::string> seen;
  const Registration watch = zk.watch_leader("/election", [&](const Expected<std::string>& leader) {
    if (leader.code() != Errc::unavailable) seen.put(leader ? leader.value() : "nobody");
  });
  for (const char* id : {"ann", "bob"}) {
    seen.skip_until("nobody");
    server.expire_session(zk);
    OK(connect(server.address(), {.id = id}).lead("/election", std::stop_token(), [&](const LockScope&) {
      seen.skip_until(id);
    }));
  }
}

void instances_take_options(Server& server) {
  const auto zk = connect(server.address());
  const InstanceInfo here{"10.0.0.7", 80, {"v2"}};
  OK(zk.register_instance("web", here, {}));  // as programs for 0.7.0 may write it
  FAILS(bad_arguments, zk.register_instance("web", here, {}, {.payload_class = "no class"}));
  const InstanceRegistration instance =
      zk.register_instance("web", here, {}, {.healthy = false, .payload_class = "java.lang.Void"}).value();
  EXPECT(zk.instances("web")->empty());
  OK(instance.set_healthy(true));
  EXPECT(zk.instances("web").value() == std::vector{here});
  EXPECT(contains(zk.get("/services/web/10.0.0.7:80")->data, R"({"@class":"java.lang.Void","tags":["v2"]})"));
}

void exists_returns_metadata(Server& server) {
  const auto zk = connect(server.address());
  FAILS(no_node, zk.exists("/a"));
  const auto before = std::chrono::system_clock::now();
  OK(zk.create("/a", ""));
  for (const char* data : {"1", "12", "12345"}) OK(zk.set("/a", data));
  OK(zk.multi({WriteOp::create("/a/b", ""), WriteOp::create("/a/c", "")}));
  OK(zk.multi({WriteOp::create("/a/d", ""), WriteOp::remove("/a/d")}));
  const NodeInfo info = zk.exists("/a").value();
  EXPECT(info.version == 3 && info.children_version == 4 && info.acl_version == 0);
  EXPECT(info.data_size == 5 && info.child_count == 2 && info.owner_session == 0);
  EXPECT(0 < info.created_zxid && info.created_zxid < info.modified_zxid &&
         info.modified_zxid < info.children_zxid);
  EXPECT(before - kPatience < info.created && info.created <= info.modified);
  EXPECT(info.modified < std::chrono::system_clock::now() + kPatience);
  FAILS(bad_arguments, zk.exists("a"));
}

void minimum_hold_outlasts_the_work(Server& server) {
  const auto zk = connect(server.address());
  auto began = Clock::now();
  OK(zk.with_write_lock("/job", min_hold(300ms), no_work));
  EXPECT(Clock::now() - began >= 300ms);
  began = Clock::now();
  const auto fail = [](const LockScope&) { throw Error(Errc::rejected, "the job has failed"); };
  EXPECT(thrown_by([&] { zk.with_lock("/job", min_hold(300ms), fail); }) == Errc::rejected);
  EXPECT(Clock::now() - began >= 300ms);
  OK(zk.with_lock("/job", {kPatience, {}}, no_work));
  for (const double seconds : {-1.0, std::numeric_limits<double>::infinity()})
    FAILS(bad_arguments,
          zk.with_lock("/job", min_hold(std::chrono::duration<double>(seconds)), forbidden_work));
  const auto other = connect(server.address());
  // The work ends before its client hears that one of the lock's two nodes is gone.
  const auto holder = connect(server.address("holder"), {.session_timeout = 30s});
  for (const size_t node : {0U, 1U}) {
    const std::string path = "/job" + std::to_string(node);
    Mailbox<LockScope> scopes;
    const std::jthread job([&] {
      FAILS(lost, holder.with_lock(path, min_hold(1h), [&](const LockScope& lock) {
        OK(holder.exists(path));  // the lock's own reads have been answered
        server.cut_off("holder");
        OK(other.remove(path + "/" + other.children(path)->at(node)));
        scopes.put(lock);
      }));
    });
    await(scopes.take().lost());
    server.reconnect("holder");
  }
}

void minimum_hold_ends_early(Server& server) {
  const auto other = connect(server.address());
  for (const std::string cause : {"stop", "close", "loss"}) {
    Warnings warnings;
    const auto zk = connect(server.address(cause),
                            {.session_timeout = cause == "loss" ? 6s : 30s, .log = warnings.hook()});
    std::stop_source stop;
    Mailbox<LockScope> scopes;
    std::jthread job([&] {
      OK(zk.with_lock("/job", min_hold(1h, {kPatience, stop.get_token()}),
                      [&](const LockScope& lock) { scopes.put(lock); }));
    });
    const LockScope ended = scopes.take();
    await(ended.lost());
    FAILS(lost, ended.set("/late", ""));
    FAILS(timeout, other.with_lock("/job", min_hold(1h), forbidden_work));
    if (cause == "stop") stop.request_stop();
    if (cause == "close") zk.close();
    if (cause == "loss") {
      server.cut_off(cause);
      warnings.expect_line("with_lock /job: the lock was lost during the minimum hold");
    }
    job.join();
    OK(other.with_lock("/job", kPatience, no_work));
  }
}

void combined_scopes_belong_to_both_locks(Server& server) {
  const auto zk = connect(server.address());
  const auto other = connect(server.address());
  Mailbox<LockScope> scopes;
  const std::jthread holder([&] {
    FAILS(lost, zk.with_lock("/b", kPatience, [&](const LockScope& lock) {
      scopes.put(lock);
      await(lock.lost());
    }));
  });
  OK(zk.with_lock("/a", kPatience, [&](const LockScope& lock) {
    const LockScope both = lock.combined_with(scopes.take());
    OK(both.set("/value", "in time"));
    EXPECT(!both.is_lost() && both.fence() == lock.fence());
    delete_lock_node(other, "/b");
    EXPECT(!both.set("/value", "too late"));
    EXPECT(both.is_lost() && !lock.is_lost() && lock.get("/value")->data == "in time");
    OK(other.with_lock("/c", kPatience, [&](const LockScope& foreign) {
      EXPECT(thrown_by([&] { static_cast<void>(lock.combined_with(foreign)); }) == Errc::bad_arguments);
    }));
  }));
}

void errors_name_a_missing_chroot(Server& server) {
  const auto zk = connect(server.address() + "/team/app");
  const auto expect_named = [](const auto& result, std::string_view words) {
    FAILS(no_node, result);
    expect(contains(result.message(), words), __FILE__, __LINE__, result.message());
  };
  const std::string missing = "the chroot /team/app does not exist";
  expect_named(zk.set("/a/b", ""), missing);
  expect_named(zk.create("/a", ""), missing);
  expect_named(zk.with_lock("/locks/a", kPatience, forbidden_work), missing);
  expect_named(zk.with_semaphore("/counted", 2, kPatience, forbidden_work), missing);
  expect_named(zk.lead("/election", std::stop_token(), forbidden_work), missing);
  expect_named(zk.join("/group", "ann"), missing);
  expect_named(zk.get("/a"), "the chroot /team/app, which must exist");
  Mailbox<Expected<Node>> seen;
  const Registration watch = zk.watch("/a", [&](const Expected<Node>& node) { seen.put(node); });
  expect_named(seen.take(), "the chroot /team/app");
  const auto without = connect(server.address());
  EXPECT(without.get("/a").message() == "get /a: no such node");
  OK(without.create("/team/app", ""));
  OK(zk.with_lock("/locks/a", kPatience, no_work));
}

void errors_name_the_holder_and_the_permits(Server& server) {
  const auto ann = connect(server.address(), {.id = "ann"});
  const auto zk = connect(server.address(), {.log = [](LogLevel, std::string_view) {}});
  // A busy server may not deliver the details in time.
  const auto expect_message = [](const std::function<Expected<>()>& call, std::string_view words) {
    const auto deadline = Clock::now() + kPatience;
    while (!contains(call().message(), words)) EXPECT(Clock::now() < deadline);
  };
  OK(ann.with_lock("/lock", kPatience, [&](const LockScope&) {
    for (const auto timeout : {0ms, 1000ms}) {
      expect_message([&] { return zk.with_lock("/lock", timeout, forbidden_work); },
                     "with_lock /lock: timed out (the lock is taken by ann)");
    }
  }));
  OK(ann.with_semaphore("/counted", 2, kPatience, no_work));
  expect_message([&] { return zk.with_semaphore("/counted", 4, kPatience, forbidden_work); },
                 "has 2 permits, not 4; to change that, stop its users and set the data of /counted to 4");
  OK(zk.set("/counted", "4"));
  OK(zk.with_semaphore("/counted", 4, kPatience, no_work));
}

std::string write_file(const fs::path& path, const std::string& text, mode_t mode = 0600) {
  fs::create_directories(path.parent_path());
  std::ofstream(path) << text;
  ::chmod(path.c_str(), mode);
  return path;
}

void profiles_connect(Server& server) {
  const std::string servers = "server=" + server.address();
  const std::string file = write_file(
      "connecting/app.profile", "\xEF\xBB\xBF# The application\r\n" + servers +
                                    "\r\nDigest = ann\r\npassword-file=password\r\nadmin=127.0.0.1:1\r\n");
  write_file("connecting/password", "secret\r\n", 0644);
  fs::create_symlink(file, "linked.profile");
  Warnings warnings;
  const auto zk = connect_profile("linked.profile", {.id = "web-1", .log = warnings.hook()});
  warnings.expect_line("connecting/password contains a secret, and other users can read it");
  OK(zk.with_lock("/locks/a", kPatience, [&](const LockScope&) {
    EXPECT(zk.leader("/locks/a").value() == "web-1");
    FAILS(no_auth, connect(server.address()).children("/locks/a"));
    OK(connect(server.address(), {.login = UserLogin{.user = "ann", .secret = "secret"}})
           .children("/locks/a"));
  }));

  const auto read = [&](const std::string& lines, const ConnectOptions& options = {}) {
    return read_profile(write_file("connecting/other.profile", servers + "/app\n" + lines), options);
  };
  const std::string directory = fs::absolute("connecting/");
  const ConnectProfile secure =
      read("ca=ca.pem\ncert=c.pem\nkey=/k.pem\nstore-password=p\nany-host=true\nprivate-locks=true");
  const TlsFiles& tls = secure.options.tls.value();
  EXPECT(secure.servers == server.address() + "/app" && secure.options.private_nodes &&
         !secure.options.login);
  EXPECT(tls.ca == directory + "ca.pem" && tls.certificate == directory + "c.pem" && tls.key == "/k.pem");
  EXPECT(tls.password == "p" && tls.ca_password == "p" && !tls.verify_host);
  EXPECT(read("tls=true").options.tls.value().verify_host && !read("tls=false").options.tls);
  EXPECT(read("ca=ca.pem", {.tls = TlsFiles{.ca = "own.pem"}}).options.tls.value().ca == "own.pem");
  const UserLogin sasl = read("sasl=bob\npassword=p").options.login.value();
  EXPECT(sasl.method == UserLogin::Method::sasl && sasl.user == "bob" && sasl.secret == "p");
  const UserLogin kerberos = read("keytab=k\nprincipal=app\nservice=zookeeper").options.login.value();
  EXPECT(kerberos.method == UserLogin::Method::kerberos && kerberos.user == "app" &&
         kerberos.secret == directory + "k");
  EXPECT(read("digest=ann", {.login = UserLogin{.user = "bob"}}).options.login.value().user == "bob");
}

void profiles_are_refused(Server&) {
  const auto expect_refusal = [](const std::string& path, std::string_view words) {
    std::string message = "accepted";
    try {
      static_cast<void>(connect_profile(path));
    } catch (const Error& error) {
      EXPECT(error.code() == Errc::bad_arguments);
      message = error.what();
    }
    expect(contains(message, words) && !contains(message, "hunter2"), __FILE__, __LINE__, message);
  };
  const auto profile = [](const std::string& lines) {
    return write_file("refused/app.profile", "server=127.0.0.1:1\n" + lines);
  };
  ::setenv("PADDOCK_PROFILE", profile("").c_str(), 1);
  ::setenv("PADDOCK_PASSWORD", "hunter2", 1);
  expect_refusal("", "the path is empty");
  expect_refusal("none", "No such file");
  expect_refusal("refused", "Is a directory");
  expect_refusal(profile("digest=ann"), "does not read $PADDOCK_PASSWORD");
  expect_refusal(profile("digest=ann\npassword-file=missing"), "refused/missing");
  expect_refusal(profile("jaas=jaas.conf"), "does not support the key jaas");
  expect_refusal(profile("client-configuration=zk.properties"), "the key client-configuration");
  expect_refusal(profile("kerberos=true\nservice=zk"), "only service=zookeeper");
  expect_refusal(profile("digest=ann\nsasl=ann\npassword=hunter2"), "one login");
  expect_refusal(profile("key=client.key"), "key needs a line cert");
  expect_refusal(profile("private-locks=true"), "private-locks needs a login");
  expect_refusal(profile("pasword=hunter2"), "line 2: unknown key 'pasword'");
  expect_refusal(profile("ca=missing.pem"), "refused/missing.pem");
}

void profiles_are_read_during_the_exit(Server&) {
  const auto read = [] {
    const std::string file = write_file("exiting/app.profile", "server=127.0.0.1:1\njaas=jaas.conf");
    try {
      static_cast<void>(read_profile(file));
      EXPECT(false);
    } catch (const Error& error) {
      EXPECT(contains(error.what(), "does not support the key jaas"));
    }
  };
  std::atexit(read);  // so it runs after the destructors of what the first call creates
  read();
}

}  // namespace

Checks service_checks() {
  return {
      {"a kept node changes its data, and only through its registration", a_kept_node_changes_its_data},
      {"threads get distinct ids, and meet at a barrier", threads_share_ids_and_a_barrier},
      {"a restart that fails a leader's call ends only the term", restart_ends_only_the_term},
      {"a short write in a silent partition ends only the term", silent_partition_ends_only_the_term},
      {"an unanswered call ends only the term, also without an interruption",
       unanswered_calls_end_only_the_term},
      {"an instance is registered and watched, through a lost lock and a new session",
       instances_are_registered_and_watched},
      {"an interruption excuses no other error or lock", interruptions_excuse_nothing_else},
      {"close names a lock whose work continues, and keeps it", close_names_running_work},
      {"a blocked status watch misses no change", status_shows_every_change},
      {"the status reports a rejected login", status_reports_a_rejected_login},
      {"a watch of children shows nodes of any kind, through a new session", children_are_watched},
      {"a watch of a tree continues in a new session", a_tree_is_watched},
      {"callbacks have the signal mask of the program's thread", callbacks_have_the_callers_signal_mask},
      {"a kept node and a watch of child nodes continue in a new session", kept_nodes_are_watched},
      {"one of several threads that keep a node gets it", one_of_concurrent_keepers_gets_the_node},
      {"a watch of the leader continues in a new session", the_leader_is_watched},
      {"an instance can start unhealthy, and name the class of its payload", instances_take_options},
      {"exists returns the metadata", exists_returns_metadata},
      {"a minimum hold outlasts a work that returns or throws", minimum_hold_outlasts_the_work},
      {"a stop, close and a loss end a minimum hold with success", minimum_hold_ends_early},
      {"a combined scope belongs to both locks", combined_scopes_belong_to_both_locks},
      {"errors name a missing chroot", errors_name_a_missing_chroot},
      {"errors name a lock's holder and a semaphore's permits", errors_name_the_holder_and_the_permits},
      {"a profile gives the servers, the TLS files and the login", profiles_connect},
      {"a profile that cannot be honored is refused, and variables do not count", profiles_are_refused},
      {"a profile can be read while the process exits", profiles_are_read_during_the_exit},
  };
}

}  // namespace paddock::checks
