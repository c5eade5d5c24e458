// A client for facade.py that uses only <paddock/paddock.h>: agent SERVERS SESSION_TIMEOUT_MS LAYOUT [CA
// CERTIFICATE KEY]. It runs until its input ends. Each input line is a request, whose responses begin with
// its tag:
//
//   TAG lock|read|write|semaphore PATH   holds the lock until `ANY release TAG`; a semaphore has two permits
//   TAG elect PATH                       the same with lead()
//   TAG try PATH                         tries once for one of two permits, and reports the result
//   TAG join PATH                        is the member worker-1 until the release
//   TAG save PATH                        campaigns; reports `started`, writes, and reports the result
//   TAG write-often PATH                 campaigns, and writes 50 times a second with value(); reports
//                                        `started TIME FENCE` and `stopped TIME`
//   TAG exists PATH                      reports the result after at most a second
//   TAG members PATH                     reports the size of the group whenever it changes
//   TAG exit CODE                        calls exit() while all its threads run
//   TAG lead PATH                        campaigns; reports `started TIME FENCE` and `stopped TIME
//   LAST_WRITE_TIME`
//
// SERVERS may be the path of a profile, which ends in .profile.
//
// Its logging hook, its watch and a callback of each `lost` block, as a careless program's would.
#include <paddock/paddock.h>

#include <cstdlib>
#include <future>
#include <iostream>
#include <map>
#include <memory>
#include <mutex>
#include <thread>

namespace {

using namespace std::chrono_literals;

void say(const std::string& line) {
  static std::mutex lock;
  const std::scoped_lock guard(lock);
  std::cout << line << '\n' << std::flush;
}

// The same clock as Python's time.monotonic().
std::string now_ms() {
  return std::to_string(std::chrono::steady_clock::now().time_since_epoch() / 1ms);
}

void await(const std::stop_token& token) {
  std::promise<void> fired;
  const std::stop_callback callback(token, [&] { fired.set_value(); });
  fired.get_future().wait();
}

void hold(const paddock::Connection& zk, const std::string& tag, const std::string& kind,
          const std::string& path, const std::stop_token& released) {
  const auto work = [&](const paddock::LockScope& lock) {
    say(tag + " ok " + to_string(lock.fence()));
    await(released);
  };
  const auto result = kind == "lock"    ? zk.with_lock(path, released, work)
                      : kind == "elect" ? zk.lead(path, released, work)
                      : kind == "read"  ? zk.with_read_lock(path, released, work)
                      : kind == "write" ? zk.with_write_lock(path, released, work)
                                        : zk.with_semaphore(path, 2, released, work);
  if (!result) say(tag + " " + result.message());
}

void try_semaphore(const paddock::Connection& zk, const std::string& tag, const std::string& path) {
  const auto result = zk.with_semaphore(path, 2, 0s, [](const paddock::LockScope&) {});
  say(tag + " " + (result ? "ok" : result.message()));
}

void join(const paddock::Connection& zk, const std::string& tag, const std::string& path,
          const std::stop_token& released) {
  const paddock::Registration member = zk.join(path, "worker-1").value();
  say(tag + " ok");
  await(released);
}

void save(const paddock::Connection& zk, const std::string& tag, const std::string& path,
          const std::stop_token& shutdown) {
  try {
    const auto work = [&](const paddock::LockScope& leader) {
      say(tag + " started");
      leader.set("/saved", "").value();
    };
    zk.lead(path, shutdown, work).value();
    say(tag + " ok");
  } catch (const paddock::Error& error) {
    say(tag + " " + error.what());
  }
}

void lead(const paddock::Connection& zk, const std::string& tag, const std::string& path,
          const std::stop_token& shutdown) {
  const auto result = zk.lead(path, shutdown, [&](const paddock::LockScope& leader) {
    const std::stop_token lost = leader.lost();
    const paddock::Fence fence = leader.fence();
    std::string last_write = now_ms();
    say(tag + " started " + last_write + " " + to_string(fence));
    {
      const std::stop_callback slow_to_stop(lost, [] { std::this_thread::sleep_for(1s); });
      while (!lost.stop_requested()) {
        const std::string began = now_ms();
        if (zk.set(path + "-state", to_string(fence))) last_write = began;
        std::this_thread::sleep_for(100ms);
      }
    }
    say(tag + " stopped " + now_ms() + " " + last_write);
  });
  if (!result) say(tag + " " + result.message());
}

void write_as_leader(const paddock::Connection& zk, const std::string& tag, const std::string& path,
                     const std::stop_token& shutdown) {
  const auto work = [&](const paddock::LockScope& leader) {
    say(tag + " started " + now_ms() + " " + to_string(leader.fence()));
    const auto report_end = [&](const void*) { say(tag + " stopped " + now_ms()); };
    const std::unique_ptr<const void, decltype(report_end)> at_end(&leader, report_end);
    for (auto next = std::chrono::steady_clock::now(); !leader.is_lost();
         std::this_thread::sleep_until(next)) {
      next = std::chrono::steady_clock::now() + 20ms;
      leader.set(path + "-state", to_string(leader.fence())).value();
    }
  };
  try {
    zk.lead(path, shutdown, work).value();
  } catch (const paddock::Error& error) {
    say(tag + " " + error.what());
  }
}

void exists(const paddock::Connection& zk, const std::string& tag, const std::string& path) {
  const auto result = zk.exists(path, 1s);
  say(tag + " " + (result ? "ok" : result.message()));
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 4 && argc != 7) return 2;
  const std::map<std::string, paddock::LockLayout> layouts = {{"kazoo", paddock::LockLayout::kazoo},
                                                              {"curator", paddock::LockLayout::curator},
                                                              {"both", paddock::LockLayout::both}};
  std::stop_source exiting;
  const auto block = [&](const auto&...) { await(exiting.get_token()); };
  paddock::ConnectOptions options{.session_timeout = std::chrono::milliseconds(std::stoi(argv[2])),
                                  .layout = layouts.at(argv[3]),
                                  .log = block};
  if (argc == 7) options.tls = paddock::TlsFiles{.ca = argv[4], .certificate = argv[5], .key = argv[6]};
  const std::string_view servers = argv[1];
  const auto zk = servers.ends_with(".profile") ? paddock::connect_profile(servers, options)
                                                : paddock::connect(servers, options);
  const paddock::Registration watch = zk.watch("/setting", block);

  std::map<std::string, std::jthread> requests;
  std::vector<paddock::Registration> groups;
  for (std::string tag, command, argument; std::cin >> tag >> command >> argument;) {
    if (command == "exit") std::exit(std::stoi(argument));
    if (command == "members") {
      groups.push_back(zk.watch_members(argument, [tag](const auto& names) {
        if (names) say(tag + " ok " + std::to_string(names->size()));
      }));
      continue;
    }
    if (command == "release") {
      requests.erase(argument);
      say(tag + " ok");
      continue;
    }
    requests.emplace(tag, [=, &zk](const std::stop_token& stop) {
      if (command == "try") return try_semaphore(zk, tag, argument);
      if (command == "join") return join(zk, tag, argument, stop);
      if (command == "save") return save(zk, tag, argument, stop);
      if (command == "write-often") return write_as_leader(zk, tag, argument, stop);
      if (command == "exists") return exists(zk, tag, argument);
      command == "lead" ? lead(zk, tag, argument, stop) : hold(zk, tag, command, argument, stop);
    });
  }
  exiting.request_stop();
}
