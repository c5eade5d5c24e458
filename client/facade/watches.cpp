// The watches and groups of a Connection.
#include <paddock/paddock.h>

#include <exception>

#include "client/facade/call.h"
#include "client/recipes/watch.h"

namespace paddock::facade {
namespace {

using MemberNames = std::vector<std::string>;

// How long a watch may be disconnected before it reports that.
constexpr std::chrono::seconds kWatchReadTimeout(5);

template <class T>
bool is_same_result(const Expected<T>& a, const Expected<T>& b) {
  return a.code() == b.code() && (!a || a.value() == b.value());
}

// Tells the thread of a watch that its value may have changed. The client's thread only sets a flag here.
class WatchSignal {
 public:
  void raise() {
    const std::scoped_lock guard(lock_);
    is_raised_ = true;
    changed_.notify_one();
  }
  void wait(const client::Limits& limits) {
    std::unique_lock guard(lock_);
    changed_.wait_until(guard, limits.stop, limits.deadline.at(), [this] { return is_raised_; });
    is_raised_ = false;
  }

 private:
  std::mutex lock_;
  std::condition_variable_any changed_;
  bool is_raised_ = false;
};

// `Recipe` notices changes. The watch's own thread then reads the value and calls the program.
template <class T, class Recipe>
class Watcher {
 public:
  using Read = Expected<T> (*)(const Call&);
  using Callback = std::function<void(const Expected<T>&)>;

  Watcher(const std::shared_ptr<Core>& core, const std::string& path, Read read, const Callback& callback)
      : changes_(subscribe(*core, path)),
        thread_([core, path, read, callback, signal = signal_, stop = stop_.get_token()] {
          deliver(core, {"watch", path, {kWatchReadTimeout, stop}}, read, callback, *signal);
        }) {}
  ~Watcher() { stop_.request_stop(); }
  Watcher(const Watcher&) = delete;
  Watcher& operator=(const Watcher&) = delete;

 private:
  client::Subscription subscribe(Core& core, const std::string& path) const {
    using Sources = std::pair<std::unique_ptr<Recipe>, client::Subscription>;
    const auto raise = [signal = signal_](const auto&) { signal->raise(); };
    return core.zk().loop()->subscribe([&](const client::CallbackScope&) {
      const client::ClientPtr& zk = core.zk().client();
      return std::make_shared<Sources>(std::make_unique<Recipe>(zk, path, raise, raise),
                                       zk->listen_state(raise));
    });
  }

  static void deliver(const std::shared_ptr<Core>& core, const CallRequest& request, Read read,
                      const Callback& callback, WatchSignal& signal) {
    const std::stop_token& stop = request.timeout.stop;
    std::optional<Expected<T>> last;
    while (!stop.stop_requested() && core->enter() == Errc::ok) {
      {
        const auto call = make_process_local<Call>(core, request);
        Expected<T> now = read(*call);
        if (call->limits().stop.stop_requested()) return;
        if (!last || !is_same_result(*last, now)) invoke(*call, callback, last.emplace(std::move(now)));
      }
      if (core->is_forked() || last->code() == Errc::auth_failed) return;
      // No event announces the end of an error, such as a corrected ACL.
      const bool is_watched = *last || last->code() == Errc::no_node;
      signal.wait(is_watched ? client::Limits(stop) : client::Limits(std::chrono::seconds(1), stop));
    }
  }

  static void invoke(const Call& call, const Callback& callback, const Expected<T>& value) {
    const std::string problem = "the callback of the watch on " + call.path() + " threw an exception";
    try {
      callback(value);
    } catch (const std::exception& thrown) {
      call.core().log(LogLevel::warning, problem + ": " + thrown.what());
    } catch (...) {
      call.core().log(LogLevel::warning, problem);
    }
  }

  std::stop_source stop_;
  const std::shared_ptr<WatchSignal> signal_ = std::make_shared<WatchSignal>();
  const client::Subscription changes_;
  const CallbackThread thread_;
};

template <class T, class Recipe>
std::shared_ptr<void> start_watch(const std::shared_ptr<Core>& core, std::string_view path,
                                  Expected<T> (*read)(const Call&),
                                  const std::function<void(const Expected<T>&)>& callback) {
  std::shared_ptr<void> watcher;
  const Expected<> started = perform<void>(core, {"watch", path, {}}, [&](const Call& call) {
    watcher = make_process_local<Watcher<T, Recipe>>(core, call.path(), read, callback);
    return Expected<>();
  });
  if (!started) callback(Error(started.code(), started.message()));
  return watcher;
}

// The session that had the notification also reads, so this read need not be linearizable.
Expected<Node> read_watched_node(const Call& call) {
  auto node = call.read([&] { return call.zk().get(call.path(), call.limits()); });
  if (!node) return call.error(node.err);
  return Node{std::move(node.value.data), node.value.stat.version};
}

Expected<MemberNames> read_members(const Call& call) {
  auto names = call.read([&] {
    return call.zk().run([&] {
      return recipes::members(call.zk().client(), call.path(), call.limits(), call.core().group_layout());
    });
  });
  if (!names) return call.error(names.err);
  return std::move(names.value);
}

Expected<std::shared_ptr<void>> join_group(const Call& call, const std::string& name) {
  const recipes::GroupLayout layout = call.core().group_layout();
  if (layout == recipes::GroupLayout::curator && (name.empty() || name.find('/') != std::string::npos)) {
    return call.error(Errc::bad_arguments, "in Curator's layout, a member is the name of a node");
  }
  recipes::Member* member = nullptr;
  const auto membership =
      make_process_local<client::Subscription>(call.zk().loop()->subscribe([&](const client::CallbackScope&) {
        auto created = std::make_shared<recipes::Member>(call.zk().client(), call.path(), name, layout);
        member = created.get();
        return created;
      }));
  const auto joined = call.zk().run([&] { return member->until_present(call.limits()); });
  if (!joined) return call.error(joined.err);
  return std::shared_ptr<void>(membership);
}

}  // namespace
}  // namespace paddock::facade

namespace paddock {
inline namespace v1 {

Registration Connection::watch(std::string_view path,
                               const std::function<void(const Expected<Node>&)>& callback) const {
  return Registration(
      facade::start_watch<Node, recipes::DataWatch>(core_, path, facade::read_watched_node, callback));
}

Registration Connection::watch_members(
    std::string_view group,
    const std::function<void(const Expected<std::vector<std::string>>&)>& callback) const {
  return Registration(facade::start_watch<facade::MemberNames, recipes::ChildrenWatch>(
      core_, group, facade::read_members, callback));
}

Expected<Registration> Connection::join(std::string_view group, std::string_view member,
                                        const Timeout& timeout) const {
  auto joined = facade::perform<std::shared_ptr<void>>(
      core_, {"join", group, timeout},
      [&](const facade::Call& call) { return facade::join_group(call, std::string(member)); });
  if (!joined) return Error(joined.code(), joined.message());
  return Registration(std::move(joined).value());
}

Expected<std::vector<std::string>> Connection::members(std::string_view group, const Timeout& timeout) const {
  return facade::perform<facade::MemberNames>(core_, {"members", group, timeout},
                                              [](const facade::Call& call) -> Expected<facade::MemberNames> {
                                                if (const auto error = call.catch_up()) return *error;
                                                return facade::read_members(call);
                                              });
}

}  // namespace v1
}  // namespace paddock
