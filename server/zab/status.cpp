#include "server/zab/status.h"

#include "protocol/base/check.h"
#include "server/zab/role_cycle.h"

namespace paddock::zab {

// --- Role

Role EngineStatus::role() const {
  if (roles_.leading()) return Role::leading;
  return roles_.learning() ? roles_.learning()->role() : Role::looking;
}

Phase EngineStatus::phase() const {
  Phase phase = Phase::election;
  roles_.with_role([&](const auto& role) { phase = role.phase(); });
  return phase;
}

ServerId EngineStatus::leader() const {
  if (roles_.leading()) return state_.context.self();
  return roles_.learning() ? roles_.learning()->leader() : ServerId{-1};
}

std::optional<ServerId> EngineStatus::observer_master() const {
  return role() == Role::observing ? std::optional(roles_.learning()->link().server()) : std::nullopt;
}

std::optional<Instant> EngineStatus::confirmed_at() const {
  return state_.context.is_standalone() ? std::nullopt : state_.confirmation.last();
}

const std::string& EngineStatus::election_reason() const {
  return roles_.election_reason();
}

WaitReason EngineStatus::wait_reason() const {
  using Kind = WaitReason::Kind;
  const Context& context = state_.context;
  const bool is_looking = roles_.looking() && !context.is_standalone();
  WaitReason wait = state_.peer_logs.wait_reason();
  if (!is_looking && wait.kind != Kind::other_cluster) wait = {};
  if (is_looking && wait.kind == Kind::none) {
    if (WaitReason refusal = state_.commit_guard.wait_reason(context.now); refusal.kind != Kind::none)
      return refusal;
    if (const Membership* const previous = context.configs.previous_voters()) {
      for (const auto& [id, member] : previous->members) {
        if (id != context.self() && !state_.peer_logs.has_data(id)) wait.servers.insert(id);
      }
      if (!wait.servers.empty()) wait.kind = Kind::previous_voters_missing;
    }
  }
  if (wait.kind == Kind::none && phase() != Phase::broadcast) return state_.link_failures.wait_reason();
  wait.is_confirmed = state_.peer_logs.confirms(wait);
  return wait;
}

const std::set<ServerId>& EngineStatus::bootstrapped_without() const {
  return state_.log.identity.bootstrapped_without();
}

// --- Proposals

bool EngineStatus::may_propose() const {
  return roles_.leading() && roles_.leading()->may_propose();
}

Zxid EngineStatus::next_zxid() const {
  PADDOCK_CHECK(may_propose(), "next_zxid() of a server that may not propose");
  return roles_.leading()->last_proposed().next();
}

ReconfigPlan EngineStatus::plan_reconfig(const ReconfigRequest& request, Zxid zxid) const {
  PADDOCK_CHECK(may_propose(), "a reconfiguration planned by a server that may not propose");
  if (configs().is_pending()) return {ErrorCode::reconfig_in_progress, {}};
  const Membership& current = configs().committed();
  if (request.from_version != -1 && request.from_version != current.version)
    return {ErrorCode::bad_version, {}};
  ReconfigPlan plan = plan_membership(current, request, state_.context.options.standalone_enabled, zxid);
  if (plan.err == ErrorCode::ok && !roles_.leading()->learners()->has_synced_quorum(plan.membership))
    plan.err = ErrorCode::new_config_no_quorum;
  return plan;
}

size_t EngineStatus::outstanding() const {
  return roles_.leading() && roles_.leading()->broadcast() ? state_.log.memory.tail().size() : 0;
}

// --- The log

Zxid EngineStatus::last_logged() const {
  return state_.log.disk.last_logged();
}

Zxid EngineStatus::last_proposed() const {
  return roles_.leading() ? roles_.leading()->last_proposed() : state_.log.disk.last_appended();
}

Zxid EngineStatus::last_committed() const {
  return state_.log.memory.last_committed();
}

Zxid EngineStatus::known_committed() const {
  return state_.log.memory.known_committed();
}

store::Epochs EngineStatus::epochs() const {
  return state_.log.disk.epochs();
}

LogSummary EngineStatus::log_summary() const {
  return state_.log.identity.summary().log;
}

uint64_t EngineStatus::cache_faults() const {
  return state_.log.memory.cache_faults();
}

std::optional<size_t> EngineStatus::sync_backlog_bytes() const {
  return roles_.learning() ? roles_.learning()->sync_backlog_bytes() : std::nullopt;
}

// --- Other servers

const Configs& EngineStatus::configs() const {
  return state_.context.configs;
}

bool EngineStatus::has_paddock_leader() const {
  const Learning* const learning = roles_.learning();
  return learning != nullptr && learning->is_serving() && learning->link().features().is_paddock;
}

std::vector<LinkId> EngineStatus::paddock_learners() const {
  std::vector<LinkId> links;
  roles_.with_role([&](const auto& role) {
    if (role.learners()) links = role.learners()->paddock_links();
  });
  return links;
}

RemainingQuorum EngineStatus::remaining_quorum() const {
  const bool is_broadcasting = phase() == Phase::broadcast;
  RemainingQuorum rest;
  if (roles_.leading()) {
    rest = roles_.leading()->drain_check().own_result();
    rest.is_pending = rest.is_pending || !is_broadcasting;
    return rest;
  }
  std::set<ServerId> others = configs().voters_except(state_.context.self());
  for (const ServerId id : others) {
    if (state_.peers.of(id).is_down) rest.away.push_back(id);
  }
  for (const ServerId id : rest.away) others.erase(id);
  rest.has_quorum = configs().is_quorum(others);
  // Only a leader knows whose disks work.
  rest.is_pending =
      rest.has_quorum && state_.context.is_voter() && (has_paddock_leader() || !is_broadcasting);
  return rest;
}

EngineMetrics EngineStatus::metrics() const {
  EngineMetrics metrics;
  static_cast<EngineCounters&>(metrics) = state_.counters;
  metrics.priority.priority = state_.priority.options.priority;
  metrics.priority.transfers = state_.priority.transfers;
  roles_.with_role([&](const auto& role) {
    if (role.learners()) role.learners()->report(metrics);
  });
  if (roles_.leading()) roles_.leading()->report(metrics);
  return metrics;
}

}  // namespace paddock::zab
