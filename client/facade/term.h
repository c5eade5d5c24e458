// Term is one run of a work under a lock, from the acquisition to the release. It decides what the end of the
// work means for the call.
//
// Owner: the call, on its thread. Invariant: the lock's node is released only after the work has ended. The
// destructor does that if the work throws.
#pragma once

#include <paddock/paddock.h>

#include <chrono>
#include <list>
#include <memory>
#include <optional>
#include <stop_token>

#include "client/facade/call.h"
#include "client/recipes/hold.h"
#include "client/recipes/naming.h"

namespace paddock::facade {

class Term {
 public:
  Term(const Call& call, recipes::Hold hold, const std::stop_token& shutdown);
  ~Term();
  Term(const Term&) = delete;
  Term& operator=(const Term&) = delete;

  bool may_start() const { return !lock_->is_stopping(); }
  // Returns nothing, after a warning, if a leader's work throws Errc::unknown_outcome or Errc::unavailable.
  std::optional<Expected<>> run(const ScopedWork& work, recipes::Claim claim,
                                std::chrono::duration<double> min_hold);

 private:
  // The lock's known state at the end of the work. If it is unconfirmed, the release decides.
  enum class Ending { lost, unconfirmed, confirmed };

  bool is_connected() const;
  // The waits of an inner lock must not use up the time in which an outer work has to stop.
  client::Limits limits() const { return {kReleaseTimeout, outer_gone_.get_token()}; }
  void warn_if_work_continues() const;
  bool reports_own_loss(const Error& thrown) const;
  // Ends the scope, and waits for the rest of the minimum hold.
  Ending end_work();
  Expected<> finish();
  bool is_node_missing() const;
  // After operation_timeout, the client deletes the node when it can.
  ErrorCode release();

  const Call& call_;
  recipes::Hold hold_;
  const std::shared_ptr<HeldLock> lock_;
  std::optional<client::Deadline> hold_until_;
  std::stop_source outer_gone_;
  std::stop_source work_ended_;
  std::list<StopHook> hooks_;
  client::Subscription heartbeats_;
};

}  // namespace paddock::facade
