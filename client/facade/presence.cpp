#include "client/facade/presence.h"

#include <algorithm>
#include <utility>

namespace paddock::facade {

Presence::Presence(const Call& call, std::string_view function, std::string directory,
                   const std::function<Keeper()>& start)
    : backend_(call.backend()),
      function_(function),
      directory_(std::move(directory)),
      started_under_(call.held_locks()) {
  recipe_ = call.zk().loop()->subscribe([&](const client::CallbackScope&) {
    const Keeper keeper = start();
    cleaned_up_ = keeper.cleaned_up;
    return keeper.recipe;
  });
}

Presence::~Presence() {
  recipe_.cancel();
  if (backend_->enter() != Errc::ok) return;
  const Call call(Core(backend_, running_scope()), {function_, directory_, kReleaseTimeout});
  if (is_confirmed_ && call.zk().connection_state() == client::ConnectionState::connected) {
    backend_->departures().add(directory_, cleaned_up_, call.limits());
  } else {
    backend_->departures().add(directory_, cleaned_up_);
  }
}

// The work that has created the node may be waiting for the thread that removes it.
HeldLocks Presence::running_scope() const {
  const auto found = std::find_if(started_under_.begin(), started_under_.end(),
                                  [](const auto& lock) { return !lock->has_ended(); });
  return found == started_under_.end() ? HeldLocks() : HeldLocks{*found};
}

}  // namespace paddock::facade
