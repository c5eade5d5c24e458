// The watches and groups of a Connection.
#include <paddock/paddock.h>

#include <array>
#include <exception>
#include <list>
#include <type_traits>

#include "client/facade/call.h"
#include "client/facade/child_nodes_watch.h"
#include "client/facade/instance_records.h"
#include "client/facade/instances_watch.h"
#include "client/facade/presence.h"
#include "client/recipes/election.h"
#include "client/recipes/watch.h"
#include "protocol/base/paths.h"

namespace paddock::facade {
namespace {

using MemberNames = std::vector<std::string>;

// How long a watch may be disconnected, or wait for its first value, before it reports that.
constexpr std::chrono::seconds kWatchOutage(5);

// Passes the results of one watch from the client's thread to the program, one at a time. If too many wait,
// the oldest is dropped.
template <class T>
class Delivery : public std::enable_shared_from_this<Delivery<T>> {
 public:
  using Callback = std::function<void(const Expected<T>&)>;

  Delivery(const std::shared_ptr<Backend>& backend, std::string path, Callback callback)
      : backend_(*backend), owner_(backend), path_(std::move(path)), callback_(std::move(callback)) {}

  // On the client's thread.
  void offer(Expected<T> result) {
    const std::scoped_lock guard(lock_);
    if (waiting_.size() == kMaxWaiting) waiting_.pop_front();
    waiting_.push_back(std::move(result));
    if (std::exchange(is_scheduled_, true)) return;
    backend_.run_callback([self = this->shared_from_this()] { self->deliver_all(); });
  }

  // Waits for a running callback, unless that is the caller. Afterwards the callback is not called again.
  void end() {
    std::list<StopHook> hooks;
    for (const auto& held : HeldLock::around_call(backend_, {}))
      hooks.emplace_back(held->gone(), [this] { cancel_.request_stop(); });
    Callback destroyed_after_unlock;
    std::unique_lock guard(lock_);
    has_ended_ = true;
    if (running_on_ == std::this_thread::get_id()) return;
    idle_.wait(guard, [this] { return running_on_ == std::thread::id(); });
    destroyed_after_unlock.swap(callback_);
  }

 private:
  // Only the latest value of a node matters, but a program must see that a session has expired.
  static constexpr size_t kMaxWaiting = std::is_same_v<T, ConnectionStatus> ? 1000 : 1;

  // The message of a denial can name a child, and the program must learn of the next one.
  bool is_repeated(const Expected<T>& result) const {
    if (!last_ || last_->code() != result.code()) return false;
    if (result) return last_->value() == result.value();
    return result.code() != Errc::no_auth || last_->message() == result.message();
  }

  void deliver_all() {
    std::unique_lock guard(lock_);
    running_on_ = std::this_thread::get_id();
    while (!waiting_.empty() && !has_ended_) {
      Expected<T> result = std::move(waiting_.front());
      waiting_.pop_front();
      auto kept = owner_.lock();  // the callback may destroy the watch and the Connection
      guard.unlock();
      if (!is_repeated(result) && backend_.enter() == Errc::ok) {
        invoke(last_.emplace(std::move(result)));
        if (backend_.is_forked()) return;
        backend_.leave();
      }
      kept.reset();
      guard.lock();
    }
    is_scheduled_ = false;
    running_on_ = {};
    idle_.notify_all();
  }

  void invoke(const Expected<T>& result) {
    const std::stop_token cancel = cancel_.get_token();
    const CancelCallsBy cancellation(cancel);
    const auto problem = [this] { return "the callback of the watch on " + path_ + " threw an exception"; };
    try {
      callback_(result);
    } catch (const std::exception& thrown) {
      backend_.log(LogLevel::warning, problem() + ": " + thrown.what());
    } catch (...) {
      backend_.log(LogLevel::warning, problem());
    }
  }

  Backend& backend_;  // valid until end()
  const std::weak_ptr<Backend> owner_;
  const std::string path_;
  std::stop_source cancel_;
  Callback callback_;  // this and `last_` belong to the thread `running_on_`
  std::optional<Expected<T>> last_;
  std::mutex lock_;  // guards the fields below
  std::condition_variable idle_;
  std::list<Expected<T>> waiting_;
  std::thread::id running_on_;
  bool is_scheduled_ = false;
  bool has_ended_ = false;
};

// The part of a watch on the client's thread. It offers what its recipe has read, and reports outages.
template <class T>
class WatchSource : public std::enable_shared_from_this<WatchSource<T>> {
 public:
  using Tell = std::function<void(Expected<T>)>;
  using StartRecipe = std::shared_ptr<void> (*)(Backend&, const std::string& path, const Tell&,
                                                const recipes::OnWatchError&);

  WatchSource(Backend& backend, std::string path, StartRecipe start_recipe, Tell offer)
      : backend_(backend),
        path_(std::move(path)),
        start_recipe_(start_recipe),
        offer_(std::move(offer)),
        outage_(backend.zk().client()->executor()) {}

  void start() {
    states_ = backend_.zk().client()->listen_state([this](const client::ConnectionState& state) {
      if (state != client::ConnectionState::connected) return expect_result();
      // A recipe reports only changes, and the program must learn that the outage is over.
      if (has_reported_outage_) return read_anew();
      if (has_result_) cancel_outage();
    });
    read_anew();
  }

 private:
  void read_anew() {
    has_result_ = has_reported_outage_ = false;
    expect_result();
    const auto on_error = [this](ErrorCode err) {
      if (err != ErrorCode::connection_loss) take(error(err));
    };
    recipe_ = start_recipe_(
        backend_, path_, [this](Expected<T> result) { take(std::move(result)); }, on_error);
  }

  void take(Expected<T> result) {
    has_result_ = true;
    has_reported_outage_ = false;
    if (backend_.zk().connection_state() == client::ConnectionState::connected) cancel_outage();
    offer_(std::move(result));
  }

  void expect_result() {
    if (std::exchange(is_timing_, true)) return;
    outage_.expires_after(kWatchOutage);
    outage_.async_wait([weak = this->weak_from_this()](const boost::system::error_code& cancelled) {
      const auto self = weak.lock();
      if (!self || cancelled || !std::exchange(self->is_timing_, false)) return;
      self->has_reported_outage_ = true;
      self->offer_(self->error(ErrorCode::connection_loss));
    });
  }

  void cancel_outage() {
    if (std::exchange(is_timing_, false)) outage_.cancel();
  }

  Error error(ErrorCode err) const { return call_error(backend_, {"watch", path_, {}}, err); }

  Backend& backend_;
  const std::string path_;
  const StartRecipe start_recipe_;
  const Tell offer_;
  boost::asio::steady_timer outage_;
  bool is_timing_ = false;
  bool has_result_ = false;
  bool has_reported_outage_ = false;
  client::Subscription states_;
  std::shared_ptr<void> recipe_;
};

// Runs on the client's thread. The result keeps the source, which calls `offer` on that thread.
template <class T>
using StartSource =
    std::function<std::shared_ptr<void>(Backend&, const typename WatchSource<T>::Tell& offer)>;

// The state of a watch's Registration.
template <class T>
class Watch {
 public:
  Watch(std::shared_ptr<Backend> backend, const std::string& subject, const StartSource<T>& start_source,
        const typename Delivery<T>::Callback& callback)
      : backend_(std::move(backend)),
        delivery_(make_process_local<Delivery<T>>(backend_, subject, callback)) {
    const auto offer = [delivery = delivery_.get()](Expected<T> result) {
      delivery->offer(std::move(result));
    };
    source_ = backend_->zk().loop()->subscribe(
        [&](const client::CallbackScope&) { return start_source(*backend_, offer); });
  }
  ~Watch() {
    source_.cancel();
    delivery_->end();
  }
  Watch(const Watch&) = delete;
  Watch& operator=(const Watch&) = delete;

 private:
  const std::shared_ptr<Backend> backend_;
  const std::shared_ptr<Delivery<T>> delivery_;
  client::Subscription source_;
};

template <class T>
std::shared_ptr<void> register_watch(const std::shared_ptr<Core>& core, const CallRequest& request,
                                     const StartSource<T>& start_source,
                                     const std::function<void(const Expected<T>&)>& callback) {
  if (const auto error = admit(core.get(), request)) {
    callback(*error);
    return nullptr;
  }
  const Call call(*core, request);
  const std::string subject = std::is_same_v<T, ConnectionStatus> ? "the status" : call.path();
  return make_process_local<Watch<T>>(call.backend(), subject, start_source, callback);
}

template <class T>
std::shared_ptr<void> start_watch(const std::shared_ptr<Core>& core, std::string_view path,
                                  typename WatchSource<T>::StartRecipe start_recipe,
                                  const std::function<void(const Expected<T>&)>& callback) {
  const CallRequest request{"watch", path, {}};
  const auto start_source = [&](Backend& backend, const typename WatchSource<T>::Tell& offer) {
    auto source = std::make_shared<WatchSource<T>>(backend, request.path, start_recipe, offer);
    source->start();
    return source;
  };
  return register_watch<T>(core, request, start_source, callback);
}

Expected<ConnectionStatus> read_status(Backend& backend) {
  if (backend.zk().client()->state() == client::SessionState::auth_failed)
    return call_error({"status", "/", {}}, Errc::auth_failed);
  return backend.status();
}

std::shared_ptr<void> follow_status(Backend& backend, const WatchSource<ConnectionStatus>::Tell& offer) {
  offer(read_status(backend));
  return std::make_shared<client::Subscription>(backend.zk().client()->listen_state(
      [&backend, offer](const client::ConnectionState&) { offer(read_status(backend)); }));
}

std::shared_ptr<void> follow_node(Backend& backend, const std::string& path,
                                  const WatchSource<Node>::Tell& tell,
                                  const recipes::OnWatchError& on_error) {
  const auto convert = [&backend, tell, path](const std::optional<client::NodeData>& node) {
    if (!node) return tell(call_error(backend, {"watch", path, {}}, ErrorCode::no_node));
    tell(Node{node->data, node->stat.version});
  };
  return std::make_shared<recipes::DataWatch>(backend.zk().client(), path, convert, on_error);
}

std::shared_ptr<void> follow_children(Backend& backend, const std::string& path,
                                      const WatchSource<MemberNames>::Tell& tell,
                                      const recipes::OnWatchError& on_error) {
  const auto convert = [&backend, tell, path](const std::optional<MemberNames>& names) {
    if (!names) return tell(call_error(backend, {"watch", path, {}}, ErrorCode::no_node));
    tell(*names);
  };
  return std::make_shared<recipes::ChildrenWatch>(backend.zk().client(), path, convert, on_error);
}

std::shared_ptr<void> follow_child_nodes(Backend& backend, const std::string& path,
                                         const WatchSource<ChildNodes>::Tell& tell,
                                         const recipes::OnWatchError& /*on_error*/) {
  const auto fail = [&backend, tell, path](ErrorCode err, const std::string& node) {
    const bool is_denied_child = err == ErrorCode::no_auth && node != path;
    const std::string detail =
        is_denied_child ? "the child " + node + " is unreadable; change its ACL, or remove it" : "";
    tell(call_error(backend, {"watch", path, {}}, err, detail));
  };
  return std::make_shared<ChildNodesWatch>(backend.zk().client(), path, tell, fail);
}

std::shared_ptr<void> follow_leader(Backend& backend, const std::string& path,
                                    const WatchSource<std::string>::Tell& tell,
                                    const recipes::OnWatchError& on_error) {
  const auto convert = [&backend, tell, path](const std::optional<recipes::Leader>& leader) {
    if (!leader) return tell(call_error(backend, {"watch", path, {}}, ErrorCode::no_node, "nobody leads"));
    tell(leader->identifier);
  };
  return recipes::Election(backend.zk().client(), path).observe(convert, on_error);
}

std::shared_ptr<void> follow_members(Backend& backend, const std::string& path,
                                     const WatchSource<MemberNames>::Tell& tell,
                                     const recipes::OnWatchError& on_error) {
  return std::make_shared<recipes::MembersWatch>(backend.zk().client(), path, backend.group_layout(), tell,
                                                 on_error);
}

Expected<MemberNames> read_members(const Call& call) {
  auto names = call.read([&] {
    return call.zk().run([&] {
      return recipes::members(call.zk().client(), call.path(), call.limits(), call.backend()->group_layout());
    });
  });
  if (!names) return call.error(names.err);
  return std::move(names.value);
}

std::shared_ptr<void> follow_instances(Backend& backend, const std::string& path,
                                       const WatchSource<std::vector<InstanceInfo>>::Tell& tell,
                                       const recipes::OnWatchError& on_error) {
  return std::make_shared<InstancesWatch>(backend.zk().client(), path, tell, on_error);
}

Expected<std::shared_ptr<void>> join_group(const Call& call, const std::string& name) {
  const recipes::GroupLayout layout = call.backend()->group_layout();
  if (layout == recipes::GroupLayout::curator && (name.empty() || name.find('/') != std::string::npos)) {
    return call.error(Errc::bad_arguments, "in Curator's layout, a member is the name of a node");
  }
  const std::string node = child_path(call.path(), name);
  recipes::Member* member = nullptr;  // owned by `membership`
  const auto membership = make_process_local<Presence>(call, "join", call.path(), [&] {
    if (call.backend()->kept_nodes().contains(node) && layout == recipes::GroupLayout::curator)
      return Presence::Keeper::none();
    const auto recipe =
        std::make_shared<recipes::Member>(call.zk().client(), call.path(), name, layout,
                                          recipes::Parents::by_layout, recipes::IfTaken::replace);
    member = recipe.get();
    return Presence::Keeper{recipe, recipe->cleaned_up()};
  });
  if (member == nullptr)
    return call.error(Errc::node_exists,
                      "keep_node() keeps " + node + "; end that first, or use another name");
  const ErrorCode err = call.zk().run([&] { return member->until_present(call.limits()); }).err;
  if (err != ErrorCode::ok) return call.creation_error(err);
  membership->confirm();
  call.zk().call([&] { call.backend()->check_directory_of(child_path(call.path(), "member")); });
  return std::shared_ptr<void>(membership);
}

}  // namespace
}  // namespace paddock::facade

namespace paddock {
inline namespace v2 {

Registration Connection::watch(std::string_view path,
                               const std::function<void(const Expected<Node>&)>& callback) const {
  return Registration(facade::start_watch<Node>(core_, path, facade::follow_node, callback));
}

Registration Connection::watch_members(
    std::string_view group,
    const std::function<void(const Expected<std::vector<std::string>>&)>& callback) const {
  return Registration(
      facade::start_watch<facade::MemberNames>(core_, group, facade::follow_members, callback));
}

Registration Connection::watch_children(
    std::string_view path,
    const std::function<void(const Expected<std::vector<std::string>>&)>& callback) const {
  return Registration(
      facade::start_watch<facade::MemberNames>(core_, path, facade::follow_children, callback));
}

Registration Connection::watch_child_nodes(
    std::string_view path,
    const std::function<void(const Expected<std::map<std::string, Node>>&)>& callback) const {
  const auto convert = [callback](const Expected<facade::ChildNodes>& nodes) {
    if (!nodes) return callback(Error(nodes.code(), nodes.message()));
    callback(nodes->by_name());
  };
  return Registration(
      facade::start_watch<facade::ChildNodes>(core_, path, facade::follow_child_nodes, convert));
}

Registration Connection::watch_leader(
    std::string_view path, const std::function<void(const Expected<std::string>&)>& callback) const {
  return Registration(facade::start_watch<std::string>(core_, path, facade::follow_leader, callback));
}

Registration Connection::watch_instances(
    std::string_view service,
    const std::function<void(const Expected<std::vector<InstanceInfo>>&)>& callback) const {
  const auto path = facade::service_path("watch", service);
  if (!path) {
    callback(Error(path.code(), path.message()));
    return {};
  }
  return Registration(facade::start_watch<std::vector<InstanceInfo>>(core_, path.value(),
                                                                     facade::follow_instances, callback));
}

std::string to_string(ConnectionStatus::State state) {
  constexpr std::array kNames = {"connecting", "connected", "suspended", "expired"};
  return kNames.at(static_cast<size_t>(state));
}

Expected<ConnectionStatus> Connection::status() const {
  const facade::CallRequest request{"status", "/", {}};
  if (const auto error = facade::admit(core_.get(), request)) return *error;
  const facade::Call call(*core_, request);
  return facade::read_status(*call.backend());
}

Registration Connection::watch_status(
    const std::function<void(const Expected<ConnectionStatus>&)>& callback) const {
  return Registration(
      facade::register_watch<ConnectionStatus>(core_, {"status", "/", {}}, facade::follow_status, callback));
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

}  // namespace v2
}  // namespace paddock
