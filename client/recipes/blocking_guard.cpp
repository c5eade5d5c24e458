#include "client/recipes/blocking_guard.h"

#include <algorithm>
#include <atomic>
#include <condition_variable>
#include <map>
#include <mutex>
#include <system_error>
#include <thread>

#include "client/recipes/guard_owner.h"
#include "client/recipes/issued_holds.h"
#include "client/recipes/per_client.h"
#include "client/recipes/session_heartbeat.h"
#include "protocol/errands/stray_thread.h"

namespace paddock::blocking {

struct LockGuard::State : std::enable_shared_from_this<State> {
  // The issued guards of one client, by the path of their recipe.
  struct Registry {
    using Entries = std::multimap<std::string, State*>;
    std::mutex lock;
    Entries entries;
  };

  static std::shared_ptr<State> create(std::shared_ptr<BlockingLoop> loop, recipes::Hold hold) {
    return {new State(std::move(loop), std::move(hold)), [](const State* state) {
              if (!state->loop->is_inherited()) delete state;
            }};
  }
  State(std::shared_ptr<BlockingLoop> client_loop, recipes::Hold held)
      : loop(std::move(client_loop)),
        hold(std::move(held)),
        fence(hold.fence()),
        path(hold.path()),
        period(hold.holding()->period()),
        on_loss(hold.lost(), [this] { report_loss(); }) {
    hold.keep_until_released();  // the asynchronous recipe cannot tell threads apart
  }
  ~State() {
    if (registry) {
      const std::scoped_lock guard(registry->lock);
      registry->entries.erase(entry);
    }
    over.request_stop();
    // Otherwise the destructor of `hold` deletes the node in the background.
    if (loop->client()->connection_state() != ConnectionState::connected) return;
    loop->run([this] { return hold.release(std::chrono::seconds(2)); });
  }

  void register_at(const std::string& recipe_path) {
    registry = recipes::per_client<Registry>(loop->client());
    const std::scoped_lock guard(registry->lock);
    entry = registry->entries.emplace(recipe_path, this);
  }
  void note_check() {
    if (!loop->on_client_thread()) owner.on_checked();
  }
  // On the client thread, where the program's stop callbacks would delay the losses of all other guards.
  void report_loss() {
    if (!has_token) return static_cast<void>(over.request_stop());
    try {
      errands::start_thread([source = over]() mutable { source.request_stop(); }).detach();
      is_reporting = true;
    } catch (const std::system_error&) {
      over.request_stop();
    }
  }
  // Waits for the start of the reporting thread, so that is_lost() and the token never lag behind the client.
  bool is_over() const {
    while (is_reporting && !over.stop_requested()) std::this_thread::yield();
    return over.stop_requested();
  }
  bool is_lost() const { return is_over() || (period && period->is_over()); }
  bool is_group_lost() const {
    return std::any_of(group.begin(), group.end(), [](const auto& lost) { return lost.stop_requested(); });
  }
  Outcome<Nothing> release(const Limits& limits) {
    if (loop->on_client_thread()) return {ErrorCode::invalid_callback, {}};
    over.request_stop();
    return loop->run([&] { return hold.release(limits); });
  }
  Outcome<Nothing> wait_out_grace_period(const Limits& limits) const {
    return loop->run([&] { return recipes::wait_out_grace_period(hold ? hold.holding() : nullptr, limits); });
  }

  const std::shared_ptr<BlockingLoop> loop;
  recipes::Hold hold;  // used on the client thread
  const Zxid fence;
  const std::string path;
  const std::shared_ptr<const recipes::ConfirmedPeriod> period;
  std::stop_source over;
  std::atomic<bool> has_token = false;  // lost() was called, so `over` may have callbacks
  std::atomic<bool> is_reporting = false;
  const std::stop_callback<std::function<void()>> on_loss;
  GuardOwner owner;
  // Constant after register_at()
  std::vector<std::stop_token> group;
  std::shared_ptr<Registry> registry;
  Registry::Entries::iterator entry;
};

LockGuard::LockGuard() = default;
LockGuard::LockGuard(std::shared_ptr<BlockingLoop> loop, recipes::Hold hold)
    : state_(hold ? State::create(std::move(loop), std::move(hold)) : nullptr) {}
LockGuard::LockGuard(std::shared_ptr<State> state) : state_(std::move(state)) {}
LockGuard::~LockGuard() = default;

bool LockGuard::is_usable() const {
  return state_ && !state_->loop->is_inherited();
}

LockGuard::LockGuard(LockGuard&& other) noexcept : state_(std::move(other.state_)) {
  if (is_usable()) state_->owner.on_moved_to_new_object(this);
}

LockGuard& LockGuard::operator=(LockGuard&& other) noexcept {
  state_ = std::move(other.state_);
  if (is_usable()) state_->owner.on_assigned();
  return *this;
}

Zxid LockGuard::fence() const& {
  return state_ ? state_->fence : Zxid();
}

std::string LockGuard::path() const {
  return state_ ? state_->path : std::string();
}

std::stop_token LockGuard::lost() const& {
  if (is_usable()) {
    state_->note_check();
    state_->has_token = true;
    state_->is_over();
    return state_->over.get_token();
  }
  std::stop_source never_held;
  never_held.request_stop();
  return never_held.get_token();
}

bool LockGuard::is_lost() const {
  if (!is_usable()) return true;
  state_->note_check();
  return state_->is_lost();
}

bool LockGuard::wait_lost(const Limits& limits) const {
  std::mutex lock;
  std::condition_variable changed;
  const auto wake = [&] {
    const std::scoped_lock guard(lock);
    changed.notify_all();
  };
  const std::stop_token over = lost();
  const std::stop_callback on_loss(over, wake);
  const std::stop_callback on_stop(limits.stop, wake);
  std::unique_lock guard(lock);
  changed.wait_until(guard, limits.deadline.at(), [&] { return is_lost() || limits.stop.stop_requested(); });
  return is_lost();
}

Outcome<Nothing> LockGuard::set_data(const std::string& data, const Limits& limits) const {
  if (!state_) return {ErrorCode::no_node, {}};
  return state_->loop->run([&] { return state_->hold.set_data(data, limits); });
}

Outcome<Nothing> LockGuard::release(const Limits& limits) {
  if (!state_) return {};
  if (!is_usable()) return {ErrorCode::api_error, {}, Cause::forked};
  return state_->release(limits);
}

recipes::Hold LockGuard::detach() {
  if (!is_usable()) return {};
  state_->over.request_stop();
  return state_->loop->call([this] { return std::move(state_->hold); });
}

LockGuard GuardIssuer::issue(recipes::Hold hold) const {
  if (!hold) return {};
  auto state = LockGuard::State::create(loop, std::move(hold));
  state->owner.on_assigned();
  state->register_at(path);
  return LockGuard(std::move(state));
}

// Moving a vector does not move its elements, so only a check shows that another thread has these guards.
void GuardIssuer::issue_into(std::vector<LockGuard>& guards, recipes::Hold hold,
                             std::vector<std::stop_token> group) const {
  LockGuard::State& state = *guards.emplace_back(loop, std::move(hold)).state_;
  state.group = std::move(group);
  state.register_at(path);
}

void GuardIssuer::release_lost(const Limits& limits) const {
  if (loop->is_inherited()) return;
  const auto registry = recipes::per_client<LockGuard::State::Registry>(loop->client());
  std::vector<std::shared_ptr<LockGuard::State>> lost;
  {
    const std::scoped_lock guard(registry->lock);
    for (auto [at, end] = registry->entries.equal_range(path); at != end; ++at) {
      LockGuard::State& state = *at->second;
      if (!(state.is_lost() || state.is_group_lost()) || !state.owner.is_this_thread()) continue;
      if (auto alive = state.weak_from_this().lock()) lost.push_back(std::move(alive));
    }
  }
  for (const auto& state : lost) {
    if (state->wait_out_grace_period(limits)) state->release(limits);
  }
}

}  // namespace paddock::blocking
