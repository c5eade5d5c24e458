// IssuedHolds: the handles that one recipe object has returned. It implements "Asking again" of hold.h.
// Applications do not need this header.
//
// Owner: the recipe object. A copy is another caller and starts empty. It keeps no lock alive, and its
// coroutines may outlive it.
//
// Thread rule: the client's executor.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <span>
#include <vector>

#include "client/recipes/hold.h"

namespace paddock::recipes {

// Waits for the rest of the time that LossPolicy::before_expiry gives the work of a lost handle to stop, or
// until the node is released. The caller of a request may not be the one that does that work.
// `holding` may be null.
Async<Outcome<Nothing>> wait_out_grace_period(std::shared_ptr<Holding> holding, Limits limits);

class IssuedHolds {
  struct State;

 public:
  // Exists while one request to the recipe is in flight.
  class Request {
   public:
    explicit Request(const IssuedHolds& issued) : Request(issued.state_) {}
    explicit Request(std::shared_ptr<State> state);
    Request(const Request&) = delete;
    Request& operator=(const Request&) = delete;
    ~Request() { --state_->requests; }

    // Deletes the nodes of lost handles and waits for that, so that a try_ function does not find them in
    // its way. The deletions continue after a limit is reached.
    Async<void> release_lost(Limits limits);
    // Records handles that were acquired together. All count as lost as soon as one is.
    void granted(std::span<const Hold> holds);

   private:
    const std::shared_ptr<State> state_;
    bool found_live_handle_ = false;
  };

  IssuedHolds() = default;
  IssuedHolds(const IssuedHolds&) {}
  IssuedHolds(IssuedHolds&& other) noexcept { state_.swap(other.state_); }

  // Records handles that replace an earlier one of the same caller.
  void add(std::span<const Hold> holds) { state_->add(holds); }
  // Runs `attempt` as a Request.
  Async<Outcome<Hold>> ask(Async<Outcome<Hold>> attempt, Limits limits) {
    return ask(state_, std::move(attempt), std::move(limits));
  }

 private:
  struct Issued {
    Hold::Reference handle;
    std::weak_ptr<Holding> holding;  // outlives the handle until the node is deleted
  };
  using Group = std::vector<Issued>;
  struct State {
    void add(std::span<const Hold> holds);

    std::vector<Group> groups;
    int requests = 0;
    bool is_shared = false;  // a lost handle may belong to another caller, so none is released
  };

  static Async<Outcome<Hold>> ask(std::shared_ptr<State> state, Async<Outcome<Hold>> attempt, Limits limits);

  std::shared_ptr<State> state_ = std::make_shared<State>();
};

// LockOptions::reentrant: what each caller of one recipe object acquired last. It keeps no lock alive.
class ReentrantHolds {
 public:
  void record(uint64_t caller, std::span<const Hold> holds);
  // New handles of the same nodes. Empty if one of them is released or lost.
  std::vector<Hold> again(uint64_t caller) const;

 private:
  std::map<uint64_t, std::vector<Hold::Reference>> held_;
};

}  // namespace paddock::recipes
