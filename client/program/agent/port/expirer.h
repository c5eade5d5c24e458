// Expirer: takes part in the election of the agents that end sessions and lock delays, and does that work if
// this agent is elected. Only those agents hear renewals.
//
// There are kSeats ephemeral znodes, and an agent that sees a vacant one tries to create it. The election
// only limits the load. Every expiry is conditional (store.h), so any number of agents may act at once. An
// agent that is not allowed to create a seat therefore works without one. No agent stands before the first
// session exists, so a fleet that only registers services writes nothing below the base.
//
// An elected agent starts all periods when it is elected and when it reconnects. It also confirms the quorum
// twice a second, and does not count the time in which that takes too long.
//
// Owner: the store service. Thread: the client's executor, which must have stopped before it is destroyed.
#pragma once

#include <memory>
#include <optional>
#include <random>
#include <string>
#include <vector>

#include "client/program/agent/expiry.h"
#include "client/program/agent/port/mirror.h"
#include "client/program/agent/port/writer.h"

namespace paddock::agent {

class Expirer {
 public:
  static constexpr size_t kSeats = 3;

  // The references must outlive it. `node_id` identifies the agent over restarts.
  Expirer(Connection& connection, const Layout& layout, Writer& writer, std::string node_id);

  void tick();

 private:
  struct Term {
    Expiry expiry;
    size_t seat = 0;
    Instant confirmed_at = monotonic_now();
    bool is_confirming = false;
    std::vector<std::shared_ptr<Mirror>> mirrors = {};
  };

  void look_for_sessions(Instant now);
  void stand(Instant now);
  void begin_term(size_t seat);
  void expire(Instant now);

  Connection& connection_;
  const Layout& layout_;
  Writer& writer_;
  const std::string node_id_;
  client::Subscription first_session_;
  SessionId seated_session_;  // the last one that has had a seat
  std::minstd_rand random_{std::random_device()()};

  // Of this source.
  Connection::Source source_;
  Instant look_at_;
  std::shared_ptr<Mirror> seats_;  // once there are sessions
  std::optional<Instant> claim_at_;
  bool is_refused_ = false;
  std::shared_ptr<Term> term_;
};

}  // namespace paddock::agent
