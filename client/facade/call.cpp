#include "client/facade/call.h"

#include <fmt/format.h>

#include <algorithm>

#include "protocol/base/paths.h"

namespace paddock::facade {
namespace {

thread_local const HeldLock* innermost_lock = nullptr;

std::string_view description(Errc code) {
  switch (code) {
    case Errc::timeout:
      return "timed out";
    case Errc::unavailable:
      return "no server is available";
    case Errc::cancelled:
      return "cancelled";
    case Errc::lost:
      return "the lock was lost";
    case Errc::already_held:
      return "this thread already holds the lock";
    case Errc::unknown_outcome:
      return "no response arrived, so the write may or may not happen";
    case Errc::no_node:
      return "no such node";
    case Errc::node_exists:
      return "the node exists";
    case Errc::bad_version:
      return "the version does not match";
    case Errc::not_empty:
      return "the node has children";
    case Errc::no_auth:
      return "permission denied";
    case Errc::auth_failed:
      return "the server rejected the login";
    case Errc::bad_arguments:
      return "invalid argument";
    case Errc::closed:
      return "the connection is closed";
    case Errc::forked:
      return "the connection belongs to the parent process; call connect() after fork()";
    case Errc::ok:
    case Errc::rejected:
      break;
  }
  return "the server rejected the request";
}

}  // namespace

HeldLock::HeldLock(const Core& core, const std::string& path, const recipes::Hold& hold)
    : core_(core), path_(path), hold_(hold), outer_(std::exchange(innermost_lock, this)) {}

HeldLock::~HeldLock() {
  innermost_lock = outer_;
}

std::vector<const HeldLock*> HeldLock::of_this_thread(const Core& core) {
  std::vector<const HeldLock*> locks;
  for (const HeldLock* lock = innermost_lock; lock != nullptr; lock = lock->outer_) {
    if (&lock->core_ == &core) locks.push_back(lock);
  }
  return locks;
}

Error call_error(const CallRequest& request, Errc code, const std::string& detail) {
  return {code, fmt::format("{} {}: {}{}", request.function, request.path, description(code),
                            detail.empty() ? "" : " (" + detail + ")")};
}

std::optional<Error> admit(Core* core, const CallRequest& request) {
  if (!is_valid_path(request.path))
    return call_error(request, Errc::bad_arguments, "a path has the form /a/b");
  const Errc entered = core != nullptr ? core->enter() : Errc::closed;
  if (entered != Errc::ok) return call_error(request, entered);
  return std::nullopt;
}

Call::Call(std::shared_ptr<Core> core, CallRequest request)
    : core_(std::move(core)),
      request_(std::move(request)),
      path_(request_.path),
      held_locks_(request_.fencing == Fencing::none ? std::vector<const HeldLock*>()
                                                    : HeldLock::of_this_thread(*core_)),
      limits_(request_.timeout.duration, stop_.get_token()) {
  const auto stop = [this] { stop_.request_stop(); };
  hooks_.emplace_back(request_.timeout.stop, stop);
  hooks_.emplace_back(core_->closing(), stop);
  for (const HeldLock* lock : held_locks_) hooks_.emplace_back(lock->hold().lost(), stop);
}

Call::~Call() {
  core_->leave();
}

bool Call::has_lost_a_lock() const {
  return std::any_of(held_locks_.begin(), held_locks_.end(),
                     [](const HeldLock* lock) { return lock->hold().is_lost(); });
}

ErrorCode Call::await_connection() const {
  if (limits_.reached()) return ErrorCode::operation_timeout;
  if (zk().connection_state() == client::ConnectionState::connected) return ErrorCode::ok;
  const auto soon = std::min(limits_.deadline.at(), client::Deadline::in(std::chrono::seconds(10)).at());
  const ErrorCode err = zk().wait_connected({client::Deadline::until(soon), limits_.stop}).err;
  if (err != ErrorCode::operation_timeout || limits_.reached()) return err;
  core_->log(LogLevel::warning, error(Errc::unavailable, "still trying; " + zk().last_error()).what());
  return zk().wait_connected(limits_).err;
}

std::optional<Error> Call::catch_up() const {
  const ErrorCode err = read([this] { return zk().fresh().exists(path_, limits_); }).err;
  if (err == ErrorCode::ok || err == ErrorCode::no_node) return std::nullopt;
  return error(err);
}

bool Call::may_retry(ErrorCode err) const {
  if (zk().client()->ended() || limits_.reached()) return false;
  if (err == ErrorCode::session_expired) return true;
  if (err != ErrorCode::throttled_op && err != ErrorCode::not_read_only) return false;
  return zk().run([&] { return client::is_for_later(zk().client(), err); });
}

Errc Call::end_of_wait() const {
  if (core_->closing().stop_requested()) return Errc::closed;
  if (zk().client()->state() == client::SessionState::auth_failed) return Errc::auth_failed;
  if (has_lost_a_lock()) return Errc::lost;
  if (request_.timeout.stop.stop_requested()) return Errc::cancelled;
  return zk().connection_state() == client::ConnectionState::connected ? Errc::timeout : Errc::unavailable;
}

Error Call::error(ErrorCode err, const std::string& detail) const {
  switch (err) {
    case ErrorCode::no_node:
      return error(Errc::no_node, detail);
    case ErrorCode::node_exists:
      return error(Errc::node_exists, detail);
    case ErrorCode::bad_version:
      return error(Errc::bad_version, detail);
    case ErrorCode::not_empty:
      return error(Errc::not_empty, detail);
    case ErrorCode::no_auth:
      return error(Errc::no_auth, detail);
    case ErrorCode::bad_arguments:
      return error(Errc::bad_arguments, detail);
    case ErrorCode::marshalling_error:
      return error(Errc::bad_arguments, zk().last_error());
    case ErrorCode::auth_failed:
    case ErrorCode::session_closed_require_auth:
      return error(Errc::auth_failed);
    case ErrorCode::throttled_op:
    case ErrorCode::not_read_only:
      return error(Errc::unavailable, std::string(name_of(err)));
    case ErrorCode::system_error:
      return error(Errc::rejected, "SystemError; the servers' disks may be nearly full");
    case ErrorCode::operation_timeout:
    case ErrorCode::session_expired:
    case ErrorCode::connection_loss: {
      const Errc code = end_of_wait();
      return error(code, code == Errc::unavailable ? zk().last_error() : std::string());
    }
    default:
      return error(Errc::rejected, std::string(name_of(err)));
  }
}

}  // namespace paddock::facade
