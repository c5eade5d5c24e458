// HealthMonitor: runs health checks for as long as it exists, and reports their combined state.
//
// Invariants
// 1. The state is passing only while every check passes. It is failing before the first results.
// 2. Attempts of one check never overlap. Different checks do not wait for each other.
// 3. A failing check keeps the reason that made it fail, so a reason that varies causes no further reports.
//
// Thread rule: the client's executor. The callback may not destroy the monitor.
#pragma once

#include <functional>
#include <list>
#include <memory>
#include <vector>

#include "client/recipes/background.h"
#include "client/recipes/health_check.h"

namespace paddock::recipes {

// The state of one check after a series of attempts. Pure.
class CheckState {
 public:
  explicit CheckState(const HealthCheck& check);

  void record(const ServiceHealth& attempt);
  const ServiceHealth& health() const { return health_; }

 private:
  std::string name_;
  int successes_;
  int failures_;
  ServiceHealth health_;
  bool has_result_ = false;
  int streak_ = 0;  // consecutive attempts that contradict health_
};

class HealthMonitor {
 public:
  using OnChange = std::function<void(const ServiceHealth&)>;

  // Requires: every check is_valid(). `on_change` is not called for the initial state.
  HealthMonitor(const client::ClientPtr& zk, const std::vector<HealthCheck>& checks, OnChange on_change);

  const ServiceHealth& health() const { return state_->health; }

 private:
  struct State {
    // The state of the first failing check.
    ServiceHealth combined() const;

    std::vector<CheckState> checks;
    ServiceHealth health;
    OnChange on_change;
  };

  static client::Async<void> run_check(std::shared_ptr<const HealthCheck> check, size_t index,
                                       std::shared_ptr<State> state, std::stop_token stop);

  const std::shared_ptr<State> state_ = std::make_shared<State>();
  std::list<Background> runners_;
};

}  // namespace paddock::recipes
