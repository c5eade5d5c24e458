#include "server/zab/leader/quorum_watch.h"

#include <algorithm>

namespace paddock::zab {

std::set<ServerId> QuorumWatch::followers() const {
  return learners_.servers([this](const Progress& each) {
    return each.is_active_voter() &&
           context_.now <= each.heard_at().plus_ms(context_.limits.sync_ms);
  });
}

// If followers may leave before syncLimit, the leader gives up as early (rule "silent machines").
bool QuorumWatch::has_quorum() const {
  std::set<ServerId> following = followers();
  following.insert(context_.self());
  if (learners_.all_use_confirmation()) {
    learners_.for_each([&](const Progress& each) {
      if (each.is_voter() && each.is_unreachable()) following.erase(each.server());
    });
  }
  return context_.configs.is_quorum(following);
}

// A server that has just become an observer may not know it yet, but could not vote once it does.
bool QuorumWatch::has_synced_quorum(const Membership& membership) const {
  std::set<ServerId> synced = learners_.servers([this](const Progress& each) {
    return each.is_active() && !each.is_observer() &&
           !context_.configs.committed().is_observer(each.server());
  });
  synced.insert(context_.self());
  return context_.configs.is_quorum_of(membership, synced);
}

Instant QuorumWatch::confirmed_at() const {
  std::vector<std::pair<Instant, ServerId>> answers;
  learners_.for_each([&](const Progress& each) {
    if (each.is_active_voter()) answers.emplace_back(each.pings.confirmed_at(), each.server());
  });
  std::ranges::sort(answers, std::greater());
  std::set<ServerId> following{context_.self()};
  if (context_.configs.is_quorum(following)) return context_.now;
  for (const auto& [at, server] : answers) {
    following.insert(server);
    if (context_.configs.is_quorum(following)) return at;
  }
  return {};
}

}  // namespace paddock::zab
