// VoterMonitor: on the leader, finds the voting servers that are dead, so that the discovery ports of all
// servers can omit them. Followers do not hear from each other, so each Feed asks the leader.
//
// The question is kQuestion. The answer is a list such as "1=up,3=down". It omits a voter that this leader
// has neither heard from nor waited for long enough.
//
// Owner: a Feed. A server without discovery ports attaches it by itself, because that server may lead too.
// Threads: the loop thread. Pure.
//
// Invariants
// 1. Silence is counted in samples and not in time, so a pause of the leader makes no voter look dead.
// 2. Each leadership starts without knowledge.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "server/replica/api/front_end.h"

namespace paddock::catalog {

// For each follower of this leader, how many pings it has answered on its connection. It gets several a
// second. A connection alone proves nothing, because that of a hung follower lasts for syncLimit.
using VoterPings = std::function<std::map<ServerId, int64_t>()>;

class VoterMonitor final : public replica::FrontEnd {
 public:
  static constexpr std::string_view kQuestion = "voters";
  static constexpr int64_t kSampleEveryMs = 1000;

  explicit VoterMonitor(VoterPings pings) : pings_(std::move(pings)) {}

  // Updates the set of dead voters. An empty or malformed answer clears it, because an earlier release would
  // never report their return.
  static void read_answer(std::string_view answer, std::set<ServerId>& dead);

  void attached(replica::FrontEndHost& host) override { host_ = &host; }
  void state_ready(Now) override {}
  void state_lost(Now) override {}
  void applied(const txn::Txn&, replica::Ticket, Now) override {}
  std::string answer(std::string_view question, Now now) override;
  void tick(Now now) override;

 private:
  struct Voter {
    int64_t answered = -1;  // negative until it has connected
    int64_t silent_samples = 0;
  };

  const VoterPings pings_;
  replica::FrontEndHost* host_ = nullptr;
  uint32_t epoch_ = 0;
  std::map<ServerId, Voter> voters_;  // without this server
  Instant next_sample_;
};

}  // namespace paddock::catalog
