#include "client/facade/term.h"

#include <string>
#include <utility>

#include "client/recipes/session_heartbeat.h"

namespace paddock::facade {
namespace {

// `backend` lives for as long as the work has not ended.
client::Async<void> warn_if_work_continues(Backend* backend, std::string path, std::stop_token work_ended) {
  constexpr int64_t kCloseGraceMs = 2000;
  const auto executor = co_await boost::asio::this_coro::executor;
  const bool is_running = co_await client::pause_ms(executor, kCloseGraceMs, work_ended);
  if (!is_running) co_return;
  backend->log(LogLevel::warning, "close: the work under " + path +
                                      " is still running; the lock and the session stay until it returns");
}

}  // namespace

bool may_be_outage(const Error& thrown) {
  return thrown.code() == Errc::unknown_outcome || thrown.code() == Errc::unavailable;
}

Term::Term(const Call& call, recipes::Hold hold, const std::stop_token& shutdown, const SignalMask& signals)
    : call_(call),
      hold_(std::move(hold)),
      lock_(make_process_local<HeldLock>(*call.backend(), call.path(), hold_, call.held_locks(), shutdown,
                                         signals)) {
  for (const auto& outer : call.held_locks())
    hooks_.emplace_back(outer->gone(), [this] { outer_gone_.request_stop(); });
  hooks_.emplace_back(call.backend()->closing(), [this] {
    boost::asio::co_spawn(
        zk()->executor(),
        warn_if_work_continues(call_.backend().get(), call_.path(), work_ended_.get_token()),
        boost::asio::detached);
  });
  if (!shutdown.stop_possible()) return;
  // The program's own callbacks on `shutdown` can run before ours, and may wait for the work.
  heartbeats_ = recipes::SessionHeartbeat::of(zk())->listen(
      [this](const recipes::SessionConfirmation&) { lock_->refresh(); });
}

client::Async<bool> Term::reports_own_loss(Error thrown) const {
  if (may_be_outage(thrown)) co_return lock_->is_gone();
  if (thrown.code() != Errc::lost) co_return false;
  // An inner lock can learn of a partition or an expiry first.
  const client::Limits until_stopping(lock_->stopping());
  if (!lock_->refresh()) co_await until_connected(zk(), until_stopping);
  co_return lock_->is_gone();
}

void Term::end_work() {
  if (lock_->has_ended()) return;
  was_closing_ = call_.backend()->closing().stop_requested();
  was_gone_ = lock_->is_gone();
  lock_->end();
  work_ended_.request_stop();
}

client::Async<Term::Ending> Term::await_min_hold() {
  if (was_gone_) co_return Ending::lost;
  const client::Limits rest(hold_until_, call_.limits().stop);
  if (rest.reached()) co_return Ending::unconfirmed;
  // The release comes too late to show whether the node has lasted as long as the work.
  const bool is_missing = co_await is_node_missing();
  if (is_missing) co_return Ending::lost;
  client::Wakeup wake(zk()->executor());
  const StopHook on_loss(hold_.lost(), wake.notifier());
  co_await wake.wait(rest);
  if (hold_.lost().stop_requested()) {
    const std::string loss = call_.error(Errc::lost).what();
    call_.backend()->log(LogLevel::warning,
                         loss + " during the minimum hold; another client may run the work again");
  }
  co_return Ending::confirmed;
}

client::Async<Expected<>> Term::finish() {
  heartbeats_.cancel();
  const Ending ending = co_await await_min_hold();
  const bool has_lost_min_hold = ending == Ending::confirmed && hold_.lost().stop_requested();
  const ErrorCode err = co_await release();
  if (ending == Ending::lost) co_return call_.error(Errc::lost);
  if (has_lost_min_hold) co_return Expected<>();
  const bool is_refused = err != ErrorCode::ok && err != ErrorCode::no_node &&
                          err != ErrorCode::operation_timeout && !zk()->ended();
  bool was_missing = err == ErrorCode::no_node;
  if (is_refused) was_missing = co_await is_node_missing();
  if (was_missing) co_return ending == Ending::confirmed ? Expected<>() : call_.error(Errc::lost);
  if (was_closing_) co_return call_.error(Errc::closed);
  if (!is_refused) co_return Expected<>();
  co_return call_.error(Errc::not_released, std::string(name_of(err)) + "; " + std::string(kLeftoverRemedy));
}

// A server checks the ACL first, so a refused deletion does not show that the node exists.
client::Async<bool> Term::is_node_missing() const {
  if (!is_connected()) co_return false;
  client::Operations reads = zk()->under(limits()).fresh();
  for (const std::string& path : lock_->nodes()) {
    const auto node = co_await reads.async_exists(path, false, client::use_awaitable);
    if (node.err == ErrorCode::no_node || node.err == ErrorCode::session_expired) co_return true;
  }
  co_return false;
}

// no_node: the lock was lost, and the news was still on its way. The deletion is itself the check. A read
// before it would cost a round trip, and one beside it can be answered after it (Client::freshly).
client::Async<ErrorCode> Term::release() {
  if (!is_connected()) co_return ErrorCode::operation_timeout;
  const std::shared_ptr<recipes::Holding> holding = hold_.holding();
  const client::Limits patience = limits();
  const client::Outcome<client::Nothing> released = co_await hold_.release(patience);
  co_return holding->was_missing() ? ErrorCode::no_node : released.err;
}

}  // namespace paddock::facade
