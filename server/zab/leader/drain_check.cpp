#include "server/zab/leader/drain_check.h"

#include "protocol/jute/codec.h"

namespace paddock::zab {

DrainCheck::Request DrainCheck::new_request() const {
  return {disk_.last_appended(), context_.now.plus_ms(context_.options.hung_disk_ms())};
}

RemainingQuorum DrainCheck::without(ServerId server, const Request& request) const {
  std::set<ServerId> connected;
  std::set<ServerId> working;
  const auto add = [&](ServerId voter, bool has_logged) {
    if (voter == server) return;
    connected.insert(voter);
    if (has_logged) working.insert(voter);
  };
  if (!context_.is_draining) add(context_.self(), disk_.last_logged() >= request.last_proposed);
  learners_.for_each([&](const Progress& each) {
    if (each.is_active_voter() && !each.is_draining())
      add(each.server(), each.acks.has_logged(request.last_proposed));
  });
  RemainingQuorum rest;
  rest.has_quorum = context_.configs.is_quorum(working);
  const bool depends_on_disks = !rest.has_quorum && context_.configs.is_quorum(connected);
  rest.is_pending = depends_on_disks && context_.now < request.deadline;
  // A slow disk is reported only if it decides the result.
  const std::set<ServerId>& present = depends_on_disks ? working : connected;
  for (const ServerId id : context_.configs.voters_except(server)) {
    if (!present.contains(id)) rest.away.push_back(id);
  }
  return rest;
}

bool DrainCheck::take_leave(Progress& learner, const QuorumPacket& packet) {
  const auto request = jute::decoded<quorum::LeaveRequest>(packet.data.view());
  if (!request || !learner.is_active()) return false;
  learner.set_draining(request->leaves);
  requests_[learner.link()] = new_request();
  answer_learners();
  return true;
}

void DrainCheck::answer_learners() {
  std::erase_if(requests_, [this](const auto& entry) {
    const Progress* const learner = learners_.find(entry.first);
    if (learner == nullptr || !learner->is_draining()) return true;
    const RemainingQuorum rest = without(learner->server(), entry.second);
    if (rest.is_pending) return false;
    quorum::LeaveAnswer answer{rest.has_quorum, {}};
    for (const ServerId id : rest.away) answer.away.items.push_back(id.value);
    learners_.respond(entry.first, PacketType::leave, Zxid{}, Bytes(jute::encoded(answer)));
    return true;
  });
}

}  // namespace paddock::zab
