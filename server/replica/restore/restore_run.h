// RestoreRun: a snapshot that this server was given, on its way into the ensemble (restore_step.h).
//
// Owner: Core. Whatever this server's role is, it asks its leader, or itself, for one batch of changes
// after the other. If the role ends it begins again in the next one, until the tree is the snapshot's.
//
// Nobody is to be surprised by a restore that was forgotten: without a leader one that has changed nothing is
// given up after a minute, and one that finds another restore done in its place ends, too.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "protocol/base/ids.h"
#include "protocol/base/random.h"
#include "protocol/base/time.h"
#include "server/replica/restore/restore_plan.h"
#include "server/replica/restore/restore_step.h"
#include "server/replica/pending/pending_requests.h"
#include "server/replica/restore/restore_options.h"
#include "server/zab/engine.h"

namespace paddock::replica {

class RestoreRun final : private RequestOwner {
 public:
  // All references must outlive the run.
  RestoreRun(const ServerState& server, const znode::State& state, const zab::Engine& engine,
             PendingRequests& pending, Random random);

  bool busy() const { return wanted_ != nullptr; }
  // Requires: !busy().
  void begin(std::unique_ptr<znode::State> wanted, Zxid newest, RestoreOptions options);
  // Goes on with what has come. True: more was submitted, and the engine may have something to say.
  [[nodiscard]] bool work(Now now);
  // It waits for nothing but its next turn.
  bool wants_turn() const { return stage_ == Stage::comparing; }
  std::optional<Restored> take_outcome();
  void role_ended() { has_role_ended_ = true; }

 private:
  enum class Stage {
    idle,
    waiting,    // for a role that serves, or for another restore
    asking,     // whether the leader takes part, and for all that is committed
    comparing,  // whether there is anything to do
    beginning,
    changing,
    ending,
  };

  void committed(uint64_t tag, ErrorCode error, Now now) override;
  void forget_steps();
  void go_on();
  void wait();
  void ask();
  void compare();
  bool refuses_partial_subtree();
  void plan_changes();
  void change();
  void submit(RestoreStep::Kind kind, const RestoreChange& change = {}, int32_t last_epoch = 0);
  void end(std::string fault);
  int32_t epochs_to_pass() const;

  const ServerState& server_;
  const znode::State& state_;
  const zab::Engine& engine_;
  PendingRequests& pending_;
  int32_t next_cxid_;  // starts at random, because all servers' steps share a session
  size_t unanswered_ = 0;
  ErrorCode refusal_ = ErrorCode::ok;
  std::unique_ptr<znode::State> wanted_;
  std::optional<RestorePlan> plan_;
  RestoreOptions options_;
  Zxid newest_;  // that the snapshot names
  Stage stage_ = Stage::idle;
  Stage left_in_ = Stage::idle;  // that changes the tree, when the role ended
  std::optional<Instant> unserved_since_;
  bool has_role_ended_ = false;  // since the leader was asked
  Now now_;
  Instant wake_;  // from waiting, or from an answer that does not come
  std::optional<Restored> outcome_;
};

}  // namespace paddock::replica
