#include "server/replica/guards/digest_comparison.h"

#include <algorithm>
#include <map>
#include <utility>

namespace paddock::replica {
namespace {

// The result of a round stays for this long, so that every learner acts on it before the next request.
constexpr int64_t kRoundPauseMs = 1000;

}  // namespace

quorum::Comparison DigestComparison::of_source() const {
  const auto& source = peers_.source();
  return source ? source->comparison : quorum::Comparison{};
}

bool DigestComparison::is_wanted_by_learner() const {
  return std::ranges::any_of(peers_.learners(),
                             [](const auto& entry) { return entry.second.condition.comparison.is_wanted; });
}

// A round has no timeout, so that a slow voter counts too. The engine disconnects one that hangs.
bool DigestComparison::is_round_complete() const {
  const std::optional<Zxid> requested = own().requested;
  return state_.last_applied() >= requested && std::ranges::all_of(peers_.learners(), [&](const auto& entry) {
           const quorum::Condition& learner = entry.second.condition;
           if (learner.tree != quorum::TreeCondition::sound) return true;
           const auto& digest = learner.comparison.own;
           return !engine_.status().configs().is_voter(entry.second.server) ||
                  (digest && digest->zxid >= requested);
         });
}

// A server that has joined too late reports a later zxid, which lets the round end without it.
void DigestComparison::take_digest() {
  const std::optional<Zxid> requested = server_.is_leader ? own().requested : of_source().requested;
  std::optional<quorum::TreeDigest>& digest = own().own;
  if (!requested || !server_.has_leader || state_.is_corrupt()) return digest.reset();
  if (state_.last_applied() >= *requested && (!digest || digest->zxid < *requested))
    digest = {state_.last_applied(), state_.tree().digest()};
}

void DigestComparison::update(bool is_wanted, Instant now) {
  quorum::Comparison& comparison = own();
  comparison.is_wanted = is_wanted || is_wanted_by_learner();
  if (!server_.is_leader) {
    comparison.requested = of_source().requested;
    comparison.agreed = of_source().agreed;
  } else if (!comparison.is_wanted) {
    comparison.requested.reset();
  } else if (!comparison.requested || (completed_at_ && now >= completed_at_->plus_ms(kRoundPauseMs))) {
    comparison.requested = std::max(engine_.status().last_proposed(), state_.last_applied());
    completed_at_.reset();
  } else if (!completed_at_ && is_round_complete()) {
    completed_at_ = now;
  }
  take_digest();
  if (server_.is_leader) count_digests();
  find_differences();
}

void DigestComparison::count_digests() {
  quorum::Comparison& comparison = own();
  comparison.agreed.reset();
  quorum_.clear();
  if (!comparison.requested) return;
  const Zxid zxid = *comparison.requested;
  std::map<uint64_t, std::set<ServerId>> voters;  // by digest
  const auto count = [&](ServerId server, const quorum::Comparison& report) {
    if (report.own && report.own->zxid == zxid && engine_.status().configs().is_voter(server))
      voters[report.own->digest].insert(server);
  };
  count(server_.self, comparison);
  for (const auto& [link, learner] : peers_.learners()) count(learner.server, learner.condition.comparison);
  for (const auto& [digest, equal] : voters) {
    if (!engine_.status().configs().is_quorum(equal)) continue;
    comparison.agreed = {zxid, digest};
    quorum_ = equal;
  }
}

// Between two rounds, a peer keeps its last result.
void DigestComparison::find_differences() {
  const std::set<ServerId> before = std::exchange(differing_, {});
  if (!own().requested) return;
  const std::optional<quorum::TreeDigest>& ours = own().own;
  const auto compare = [&](ServerId peer, const std::optional<quorum::TreeDigest>& theirs) {
    const bool is_comparable = ours && theirs && ours->zxid == theirs->zxid;
    if (is_comparable ? ours != theirs : before.contains(peer)) differing_.insert(peer);
  };
  if (!server_.is_leader) compare(source_id(), of_source().own);
  for (const auto& [link, learner] : peers_.learners())
    compare(learner.server, learner.condition.comparison.own);
}

std::optional<DigestComparison::Verdict> DigestComparison::verdict() const {
  const quorum::Comparison& ours = own();
  if (!ours.agreed || !ours.own || ours.own->zxid != ours.agreed->zxid) return std::nullopt;
  const auto source = server_.is_leader ? ours.own : of_source().own;
  return Verdict{ours.agreed->zxid, ours.own == ours.agreed, source == ours.agreed};
}

}  // namespace paddock::replica
