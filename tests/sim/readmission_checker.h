// ReadmissionChecker: when a server that may have forgotten its promises serves, votes and promises again
// (rule "forgotten promises"; Z7). What it has promised went to somebody before it asked a leader for its
// history. A leader of which a quorum of the others has said since then that it still follows it is the one
// to whom, or below whom, all that was promised; one that was deposed, and does not know, would take it into
// the past.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <utility>

#include "protocol/base/ids.h"
#include "protocol/base/time.h"
#include "tests/sim/violation.h"

namespace paddock::sim {

class ReadmissionChecker {
 public:
  // Whether these are a quorum for a leader.
  using IsQuorum = std::function<bool(ServerId leader, const std::set<ServerId>&)>;

  explicit ReadmissionChecker(IsQuorum is_quorum) : is_quorum_(std::move(is_quorum)) {}

  // By the clock of the world.
  // OBSERVERINFO of a server that says nothing of its name comes to `leader`.
  void asks(ServerId leader, LinkId link, ServerId learner, Instant now) {
    asked_[{leader, link}] = {learner, now, {leader}, is_quorum_(leader, {leader})};
  }
  // What comes to `leader` left `follower`, which followed it then, at `sent`.
  void hears(ServerId leader, ServerId follower, Instant sent) {
    for (auto& [key, request] : asked_) {
      if (key.first != leader || follower == request.learner || sent < request.at) continue;
      request.followers.insert(follower);
      request.is_confirmed = request.is_confirmed || is_quorum_(leader, request.followers);
    }
  }
  // The same for an ACKEPOCH under the server's own id.
  void hears_promise(ServerId leader, ServerId voter, Instant sent) {
    for (auto& [key, request] : asked_) {
      if (key.first == leader && voter != request.learner && sent >= request.at) request.promisers.insert(voter);
    }
  }
  bool has_asked(ServerId leader, LinkId link) const { return asked_.contains({leader, link}); }
  // UPTODATE leaves `leader` before its epoch is established (rule "intact voters decide").
  void readmits_early(ServerId leader, LinkId link, std::set<ServerId> everyone) const {
    const Request& request = asked_.at({leader, link});
    std::erase_if(everyone, [&](ServerId server) { return server == leader || request.promisers.contains(server); });
    require(!is_quorum_(leader, everyone), "Z7",
            "s{} readmits s{} before its epoch is established, and a quorum has made no promise since that asked",
            leader.value, request.learner.value);
  }
  // UPTODATE leaves `leader`.
  void readmits(ServerId leader, LinkId link, ServerId learner) const {
    const auto asked = asked_.find({leader, link});
    if (asked == asked_.end()) return;
    const std::set<ServerId>& followers = asked->second.followers;
    require(asked->second.is_confirmed || is_quorum_(leader, followers), "Z7",
            "s{} has s{}, which lost its promises, serve again, and since that asked {} others have followed",
            leader.value, learner.value, followers.size() - 1);
  }
  void link_ended(ServerId leader, LinkId link) { asked_.erase({leader, link}); }

 private:
  struct Request {
    ServerId learner;
    Instant at;
    std::set<ServerId> followers;
    // It stays confirmed if the leader proposes a reconfiguration before UPTODATE leaves.
    bool is_confirmed = false;
    std::set<ServerId> promisers = {};
  };

  IsQuorum is_quorum_;
  std::map<std::pair<ServerId, LinkId>, Request> asked_;
};

}  // namespace paddock::sim
