#include "client/recipes/health_monitor.h"

namespace paddock::recipes {

CheckState::CheckState(const HealthCheck& check)
    : name_(check.name.empty() ? "check" : check.name),
      successes_(check.successes),
      failures_(check.failures),
      health_{false, name_ + ": not passed yet"} {}

void CheckState::record(const ServiceHealth& attempt) {
  streak_ = attempt.passing == health_.passing ? 0 : streak_ + 1;
  const bool flips = streak_ >= (health_.passing ? failures_ : successes_);
  const bool is_first_failure = !has_result_ && !attempt.passing;
  if (!flips && !is_first_failure) return;
  has_result_ = true;
  streak_ = 0;
  health_ = {attempt.passing, attempt.passing ? "" : name_ + ": " + attempt.reason};
}

ServiceHealth HealthMonitor::State::combined() const {
  for (const CheckState& check : checks) {
    if (!check.health().passing) return check.health();
  }
  return {true, {}};
}

HealthMonitor::HealthMonitor(const client::ClientPtr& zk, const std::vector<HealthCheck>& checks,
                             OnChange on_change) {
  for (const HealthCheck& check : checks) state_->checks.emplace_back(check);
  state_->health = state_->combined();
  state_->on_change = std::move(on_change);
  for (size_t index = 0; index < checks.size(); ++index) {
    runners_.emplace_back(
        zk, [check = std::make_shared<const HealthCheck>(checks[index]), index, state = state_](
                std::stop_token stop) { return run_check(check, index, state, std::move(stop)); });
  }
}

client::Async<void> HealthMonitor::run_check(std::shared_ptr<const HealthCheck> check, size_t index,
                                             std::shared_ptr<State> state, std::stop_token stop) {
  const auto executor = co_await boost::asio::this_coro::executor;
  client::Wakeup never(executor);
  // co_spawn may start this inside the constructor, and the owner is not ready for a callback then.
  co_await boost::asio::post(executor, client::use_awaitable);
  while (!stop.stop_requested()) {
    const client::Limits next_start(check->interval, stop);
    const client::Limits limits(check->timeout, stop);
    ServiceHealth attempt = co_await check->probe(limits);
    if (stop.stop_requested()) co_return;
    if (attempt.passing && limits.reached()) attempt = {false, "timed out"};
    state->checks[index].record(attempt);
    if (ServiceHealth now = state->combined(); now != state->health) {
      state->health = std::move(now);
      if (state->on_change) state->on_change(state->health);
    }
    // Without this, a probe that never suspends and outlasts the interval would monopolize the executor.
    co_await boost::asio::post(executor, client::use_awaitable);
    co_await never.wait(next_start);
  }
}

}  // namespace paddock::recipes
