// RoleCycle: the role of this server, and the transitions between roles (transitions.cpp has the table).
//
//              +--> Leading ---+
//   Looking ---+               +--> Looking
//              +--> Learning --+
//
// A role ends when its RoleEnd is set. Looking first waits until that role's disk work is durable. It then
// holds an election, unless the role has named the next leader.
//
// Owner: Engine. It keeps invariants 1 and 4 of engine.h.
#pragma once

#include <optional>
#include <variant>

#include "server/zab/election/election.h"
#include "server/zab/engine_state.h"
#include "server/zab/leader/leading.h"
#include "server/zab/learner/learning.h"
#include "server/zab/log/state_reload.h"

namespace paddock::zab {

struct Looking {
  DiskSeq barrier;     // follows the disk work of the previous role
  Instant not_before;  // a timer of this role: the election starts no earlier
  Succession succession;
  bool is_electing = false;
};

class RoleCycle {
 public:
  explicit RoleCycle(EngineState& state);

  // --- Before and after each input
  // Time alone may end the role.
  void pass_time(Instant now);
  // Makes the transitions that are due.
  void settle();

  // --- Inputs
  void tick();
  void oracle_says(bool grants, Instant asked_at);
  void election_message(ServerId from, const quorum::Notification& message);
  void peer_up(ServerId peer);
  void peer_down(ServerId peer);
  void address_rejected(ServerId peer, const std::string& expected_address, bool peer_has_data);
  void address_unverified(ServerId peer, const std::string& expected_address, bool may_observe);
  void notify_paddock_peers();
  void link_down(LinkId link);
  void release_promises();
  void stop();
  // The batch of inputs is complete. This adds the remaining work to the Ready.
  void finish_batch();

  // --- The role. Each returns null if this server has another.
  const Looking* looking() const { return std::get_if<Looking>(&role_); }
  Leading* leading() { return std::get_if<Leading>(&role_); }
  const Leading* leading() const { return std::get_if<Leading>(&role_); }
  Learning* learning() { return std::get_if<Learning>(&role_); }
  const Learning* learning() const { return std::get_if<Learning>(&role_); }
  // Calls `use` with the Leading or Learning, if there is one.
  template <class Use>
  void with_role(Use&& use) {
    if (leading()) use(*leading());
    if (learning()) use(*learning());
  }
  template <class Use>
  void with_role(Use&& use) const {
    if (leading()) use(*leading());
    if (learning()) use(*learning());
  }

  std::optional<Instant> wake_at() const;
  std::optional<uint32_t> established_epoch() const;
  // A voter that has not verified this server's address, if that must keep the server from being ready.
  std::optional<ServerId> awaited_verifier() const;
  const Election& election() const { return election_; }
  const std::string& election_reason() const { return election_reason_; }
  StateReload& reload() { return reload_; }

 private:
  // Transitions
  template <class Next, class... Args>
  void become(const Transition& transition, Args&&... args);
  bool has_role_ended() const;
  void leave_leading();
  void leave_learning();
  void become_looking(const Transition& transition, const Succession& next, bool has_served,
                      Instant not_before);
  void look(Looking& looking);
  void take_role(ServerId leader);
  // Looking
  bool is_electing() const { return looking() && looking()->is_electing; }
  void start_election();
  void consider_lone_start();
  bool must_recover(ServerId leader) const;
  bool accept_reported_epoch(Looking& looking);
  // Before an epoch is established
  void check_election_result();
  std::optional<Instant> connect_deadline() const;
  std::optional<Instant> successor_deadline() const;
  void exclude_failed_leader();
  void note_established_epoch();
  // Configurations
  void take_committed_config(ServerId from, const std::string& text, const ReceivedVote& vote);
  void take_pending_config(ServerId from, const LogSummary& sender);
  void find_former_voters(ServerId from, const std::string& text, const ReceivedVote& vote);
  void compare_files(ServerId from, const std::string& text);
  void note_reconfigured();
  void update_election_peers();

  EngineState& state_;
  const Context& context_ = state_.context;
  Configs& configs_ = state_.context.configs;
  LocalLog& log_ = state_.log;
  Election election_;
  StateReload reload_{log_.memory, state_.out};
  std::variant<Looking, Leading, Learning> role_;

  std::optional<Instant> started_at_;  // the first tick()
  bool is_stopping_ = false;
  std::string election_reason_ = "this server has started";
  Instant connects_from_;  // a learner's first attempt, after its back-off
  // A timer of Learning before the broadcast phase, if a transfer has named the leader.
  struct SuccessorWait {
    int64_t delay_ms = 0;  // see Succession
    Instant since;         // this server has been waiting for the successor, and not for its own link or disk
  };
  std::optional<SuccessorWait> successor_wait_;
  // What has been passed on to the election, the replica and the host
  std::optional<uint32_t> known_epoch_;
  uint64_t known_revision_ = 0;
  int64_t peers_version_ = 0;
};

}  // namespace paddock::zab
