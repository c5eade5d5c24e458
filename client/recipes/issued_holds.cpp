#include "client/recipes/issued_holds.h"

#include <algorithm>

#include "client/recipes/session_heartbeat.h"

namespace paddock::recipes {

Async<Outcome<Nothing>> wait_out_grace_period(std::shared_ptr<Holding> holding, Limits limits) {
  const auto period = holding ? holding->period() : nullptr;
  if (!period || !period->is_over()) co_return Outcome<Nothing>{};
  const ClientPtr& zk = holding->client();
  const Deadline end = Deadline::in_ms(period->remaining_ms() + grace_period_ms(zk->negotiated_timeout_ms()));
  const Limits until(Deadline::until(std::min(end.at(), limits.deadline.at())), limits.stop);
  client::Wakeup wake(zk->executor());
  const std::stop_callback on_release(holding->released(), wake.notifier());
  const bool is_released = co_await wake.wait(until);
  if (is_released || end.passed()) co_return Outcome<Nothing>{};
  co_return Outcome<Nothing>{ErrorCode::operation_timeout, {}, limits.cause()};
}

void IssuedHolds::State::add(std::span<const Hold> holds) {
  if (is_shared) return;
  Group& group = groups.emplace_back();
  for (const Hold& hold : holds) group.push_back({hold.reference(), hold.holding()});
}

IssuedHolds::Request::Request(std::shared_ptr<State> state) : state_(std::move(state)) {
  if (++state_->requests > 1) state_->is_shared = true;
}

void IssuedHolds::Request::granted(std::span<const Hold> holds) {
  if (found_live_handle_) state_->is_shared = true;
  state_->add(holds);
}

Async<void> IssuedHolds::Request::release_lost(Limits limits) {
  if (state_->is_shared) co_return;
  std::vector<std::shared_ptr<Holding>> lost;
  std::erase_if(state_->groups, [this, &lost](const Group& group) {
    std::vector<std::shared_ptr<Holding>> held;
    bool has_handle = false;
    for (const Issued& issued : group) {
      auto holding = issued.holding.lock();
      if (!holding || holding->is_kept()) continue;
      has_handle = has_handle || !issued.handle.expired();
      held.push_back(std::move(holding));
    }
    const bool is_lost =
        std::any_of(held.begin(), held.end(), [](const auto& one) { return one->is_lost(); });
    if (is_lost) lost.insert(lost.end(), held.begin(), held.end());
    if (has_handle && !is_lost) found_live_handle_ = true;
    return is_lost || held.empty();
  });
  if (lost.empty()) co_return;
  const auto work = [lost](const std::stop_token&) -> Async<Outcome<Nothing>> {
    for (const auto& holding : lost) holding->mark_lost();
    const Limits none;
    for (const auto& holding : lost) co_await wait_out_grace_period(holding, none);
    for (const auto& holding : lost) co_await holding->end();
    co_return Outcome<Nothing>{};
  };
  co_await client::abandonable<Nothing>(lost.front()->client(), limits, work);
}

Async<Outcome<Hold>> IssuedHolds::ask(std::shared_ptr<State> state, Async<Outcome<Hold>> attempt,
                                      Limits limits) {
  Request request(std::move(state));
  co_await request.release_lost(limits);
  Outcome<Hold> hold = co_await std::move(attempt);
  if (hold) request.granted({&hold.value, 1});
  co_return hold;
}

void ReentrantHolds::record(uint64_t caller, std::span<const Hold> holds) {
  std::erase_if(held_, [caller](const auto& entry) {
    return entry.first == caller ||
           std::ranges::any_of(entry.second, [](const auto& one) { return one.expired(); });
  });
  for (const Hold& hold : holds) held_[caller].push_back(hold.reference());
}

std::vector<Hold> ReentrantHolds::again(uint64_t caller) const {
  const auto found = held_.find(caller);
  if (found == held_.end()) return {};
  std::vector<Hold> holds;
  for (const Hold::Reference& reference : found->second) {
    if (holds.emplace_back(Hold::again(reference)).is_lost()) return {};
  }
  return holds;
}

}  // namespace paddock::recipes
