// Judges the links between the voters from the probes that each of them reports. Pure; it accepts any
// reports.
//
// A voter cannot tell a broken link from a peer that is down, or know which process should have answered. So
// a link is broken only if the reports of both ends show it. Missing evidence is never a failure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/reports/server_report.h"

namespace paddock::reports {

// One direction between two voters.
struct Link {
  enum class State : uint8_t { ok, not_checked, broken };

  size_t reporter = 0;  // the index of the report of `from`
  ServerId from;
  ServerId to;
  State state = State::not_checked;
  // Only if it is broken:
  std::string port{};         // "election" or "quorum"
  std::string address{};      // as `from` has it
  std::string cause{};        // a phrase
  std::string own_address{};  // as `to` has it, if that differs and is no wildcard
};

std::string_view name_of(Link::State state);

// Both directions between all voters of `membership` that are known to run.
std::vector<Link> voter_links(const std::vector<ServerReport>& reports, const zab::Membership& membership);

// A voter has just had a response from the election port of this server.
bool is_reached_by_peer(const std::vector<ServerReport>& reports, const ServerReport& server);
// The server has responded to the caller or to another server, if only with a rejection.
bool is_known_to_run(const std::vector<ServerReport>& reports, const ServerReport& server);

}  // namespace paddock::reports
