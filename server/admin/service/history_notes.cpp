#include "server/admin/service/history_notes.h"

#include <algorithm>

#include "server/logging/logger.h"
#include "server/replica/wait_advice.h"

namespace paddock {
namespace {

// Servers that start together hear each other sooner.
constexpr int64_t kPatienceMs = 1000;
constexpr int64_t kFirstPauseMs = 15'000;
constexpr int64_t kLongestPauseMs = 600'000;

}  // namespace

void HistoryNotes::look(const zab::Engine& engine, const replica::ReplicaOptions& options, Instant now) {
  const zab::WaitReason outlook = engine.status().wait_reason();
  if (outlook != seen_) {
    seen_ = outlook;
    due_ = now.plus_ms(kPatienceMs);
    pause_ms_ = kFirstPauseMs;
  }
  if (outlook.kind == zab::WaitReason::Kind::none || now < due_) return;
  due_ = now.plus_ms(pause_ms_);
  pause_ms_ = std::min(2 * pause_ms_, kLongestPauseMs);
  const std::string reason = replica::explain_wait(engine, options);
  if (outlook.kind == zab::WaitReason::Kind::lacks_commits)
    return logging::warn("leader_refused", {{"reason", reason}});
  if (outlook.kind == zab::WaitReason::Kind::old_release)
    return logging::warn("old_release", {{"reason", reason}});
  const bool apart = outlook.kind == zab::WaitReason::Kind::other_cluster;
  logging::warn(apart ? "another_history" : "awaits_servers", {{"reason", reason}});
}

}  // namespace paddock
