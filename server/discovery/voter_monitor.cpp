#include "server/discovery/voter_monitor.h"

#include <fmt/format.h>

#include "protocol/base/text.h"
#include "protocol/services/service_record.h"

namespace paddock::catalog {

void VoterMonitor::read_answer(std::string_view answer, std::set<ServerId>& dead) {
  for (const std::string_view entry : split(answer, ',')) {
    const auto id = parse_number(entry.substr(0, entry.find('=')));
    if (!id) return dead.clear();
    if (entry.ends_with("=down")) {
      dead.insert(ServerId{*id});
    } else {
      dead.erase(ServerId{*id});
    }
  }
}

std::string VoterMonitor::answer(std::string_view question, Now) {
  if (question != kQuestion) return {};
  std::string text = fmt::format("{}=up", host_->server().self.value);
  if (host_->server().epoch != epoch_) return text;
  for (const auto& [id, voter] : voters_) {
    const bool is_dead = voter.silent_samples * kSampleEveryMs >= services::kPresenceTimeoutMs;
    if (is_dead || voter.answered >= 0) text += fmt::format(",{}={}", id.value, is_dead ? "down" : "up");
  }
  return text;
}

void VoterMonitor::tick(Now now) {
  const replica::ServerState& server = host_->server();
  if (std::exchange(epoch_, server.epoch) != server.epoch || !server.is_leader) voters_.clear();
  if (!server.is_leader || !pings_ || now.monotonic < next_sample_) return;
  next_sample_ = now.monotonic.plus_ms(kSampleEveryMs);
  const std::map<ServerId, int64_t> answered = pings_();
  std::map<ServerId, Voter> before = std::exchange(voters_, {});
  for (const auto& [id, member] : host_->membership().members) {
    if (member.observer || id == server.self) continue;
    const Voter old = before[id];
    const auto count = answered.find(id);
    const bool is_heard = count != answered.end() && count->second != old.answered;
    voters_[id] = is_heard ? Voter{count->second, 0} : Voter{old.answered, old.silent_samples + 1};
  }
}

}  // namespace paddock::catalog
