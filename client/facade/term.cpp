#include "client/facade/term.h"

#include <string>
#include <utility>

#include "client/facade/await_token.h"
#include "client/recipes/session_heartbeat.h"
#include "protocol/errands/stray_thread.h"

namespace paddock::facade {
namespace {

// How long a work may continue after close() without a warning.
constexpr std::chrono::seconds kCloseGrace(2);

// no_node: the lock was lost, and the news was still on its way. The deletion is itself the check. A read
// before it would cost a round trip, and one beside it can be answered after it (Client::freshly).
client::Async<client::Outcome<client::Nothing>> release_checked(recipes::Hold hold, client::Limits limits) {
  const std::shared_ptr<recipes::Holding> holding = hold.holding();
  client::Outcome<client::Nothing> released = co_await hold.release(limits);
  if (holding->was_missing()) released.err = ErrorCode::no_node;
  co_return released;
}

bool may_be_outage(const Error& thrown) {
  return thrown.code() == Errc::unknown_outcome || thrown.code() == Errc::unavailable;
}

}  // namespace

Term::Term(const Call& call, recipes::Hold hold, const std::stop_token& shutdown)
    : call_(call),
      hold_(std::move(hold)),
      lock_(make_process_local<HeldLock>(*call.backend(), call.path(), hold_, call.held_locks(), shutdown)) {
  for (const auto& outer : call.held_locks())
    hooks_.emplace_back(outer->gone(), [this] { outer_gone_.request_stop(); });
  hooks_.emplace_back(call.backend()->closing(), [this] { warn_if_work_continues(); });
  if (!shutdown.stop_possible()) return;
  // The program's own callbacks on `shutdown` can run before ours, and may wait for the work.
  heartbeats_ = call.zk().loop()->subscribe([this](const client::CallbackScope&) {
    const auto heartbeat = recipes::SessionHeartbeat::of(call_.zk().client());
    return std::make_shared<client::Subscription>(
        heartbeat->listen([this](const recipes::SessionConfirmation&) { lock_->refresh(); }));
  });
}

Term::~Term() {
  if (!lock_->has_ended()) end_work();
  release();
}

std::optional<Expected<>> Term::run(const ScopedWork& work, recipes::Claim claim,
                                    std::chrono::duration<double> min_hold) {
  if (min_hold.count() > 0) hold_until_ = client::Deadline::in(min_hold);
  try {
    const HeldLock::OnThisThread current(lock_);
    work(Core::scope(call_.backend(), {lock_}));
  } catch (const Error& thrown) {
    if (claim != recipes::Claim::leader || call_.backend()->is_forked()) throw;
    const std::string cause = std::string("the work threw: ") + thrown.what();
    if (reports_own_loss(thrown)) return call_.error(Errc::lost, cause);
    if (!may_be_outage(thrown)) throw;
    const std::string effect = ": a call got no response, so this term ends and a new campaign follows";
    call_.backend()->log(LogLevel::warning, "lead " + call_.path() + effect + " (" + cause + ")");
    return std::nullopt;
  }
  if (call_.backend()->is_forked()) return call_.error(Errc::forked);
  return finish();
}

bool Term::is_connected() const {
  return call_.zk().connection_state() == client::ConnectionState::connected;
}

void Term::warn_if_work_continues() const {
  const auto warn = [owner = std::weak_ptr(call_.backend()), ended = work_ended_.get_token(),
                     path = call_.path()] {
    if (await_token(ended, kCloseGrace)) return;
    if (const auto backend = owner.lock()) {
      backend->log(LogLevel::warning,
                   "close: the work under " + path +
                       " is still running; the lock and the session stay until it returns");
    }
  };
  // Without a thread, the warning is dropped. In the pool, it could then delay a `lost`.
  static_cast<void>(errands::start_stray_thread(warn));
}

bool Term::reports_own_loss(const Error& thrown) const {
  if (may_be_outage(thrown)) return lock_->is_gone();
  if (thrown.code() != Errc::lost) return false;
  // An inner lock can learn of a partition or an expiry first.
  if (!lock_->refresh()) call_.zk().wait_connected(lock_->stopping());
  return lock_->is_gone();
}

Term::Ending Term::end_work() {
  const bool is_gone = lock_->is_gone();
  heartbeats_.cancel();
  lock_->end();
  work_ended_.request_stop();
  if (is_gone) return Ending::lost;
  const client::Limits rest(hold_until_.value_or(client::Deadline::in_ms(0)), call_.limits().stop);
  if (rest.reached()) return Ending::unconfirmed;
  // The release comes too late to show whether the node has lasted as long as the work.
  if (is_node_missing()) return Ending::lost;
  if (await_token(hold_.lost(), rest)) {
    const std::string loss = call_.error(Errc::lost).what();
    call_.backend()->log(LogLevel::warning,
                         loss + " during the minimum hold; another client may run the work again");
  }
  return Ending::confirmed;
}

Expected<> Term::finish() {
  const bool is_closing = call_.backend()->closing().stop_requested();
  const Ending ending = end_work();
  if (ending == Ending::lost) return call_.error(Errc::lost);
  if (ending == Ending::confirmed && hold_.lost().stop_requested()) return {};
  const ErrorCode err = release();
  const bool is_refused = err != ErrorCode::ok && err != ErrorCode::no_node &&
                          err != ErrorCode::operation_timeout && !call_.zk().client()->ended();
  if (err == ErrorCode::no_node || (is_refused && is_node_missing()))
    return ending == Ending::confirmed ? Expected<>() : call_.error(Errc::lost);
  if (is_closing) return call_.error(Errc::closed);
  if (!is_refused) return {};
  return call_.error(Errc::not_released, std::string(name_of(err)) + "; " + std::string(kLeftoverRemedy));
}

// A server checks the ACL first, so a refused deletion does not show that the node exists.
bool Term::is_node_missing() const {
  if (!is_connected()) return false;
  const ErrorCode err = call_.zk().fresh().exists(lock_->node(), limits()).err;
  return err == ErrorCode::no_node || err == ErrorCode::session_expired;
}

ErrorCode Term::release() {
  if (!hold_ || !is_connected()) return ErrorCode::operation_timeout;
  return call_.zk().run([this] { return release_checked(std::move(hold_), limits()); }).err;
}

}  // namespace paddock::facade
