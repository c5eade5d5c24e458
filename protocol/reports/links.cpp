#include "protocol/reports/links.h"

#include <algorithm>
#include <array>
#include <map>
#include <optional>
#include <utility>

#include "protocol/base/host_port.h"

namespace paddock::reports {
namespace {

using ProbeResult = ProbeReport::Result;

// The reports of two servers are not taken at the same instant.
constexpr int64_t kReportSkewMs = 1000;

const zab::Member* line_in(const ServerReport& report, ServerId id) {
  if (!report.membership) return nullptr;
  const auto found = report.membership->members.find(id);
  return found == report.membership->members.end() ? nullptr : &found->second;
}

// False if the probe may have met the previous process, or none.
bool ran_before(const ServerReport& target, const ProbeReport& probe, int64_t margin_ms) {
  const std::optional<PeerProcess>& process = target.ports.process;
  return !process || process->uptime_ms > probe.age_ms + margin_ms;
}

bool met_other_process(const ProbeReport& probe, const ServerReport& target) {
  return probe.instance && target.ports.process && *probe.instance != target.ports.process->instance;
}

// No probe can show this while the target follows. NAT would also change the host or the election port.
bool has_wrong_quorum_port(const ServerReport& from, const ServerReport& to, ServerId id) {
  const zab::Member* const used = line_in(from, id);
  const zab::Member* const own = line_in(to, id);
  return used != nullptr && own != nullptr && from.membership->version == to.membership->version &&
         used->election == own->election &&
         std::ranges::find_first_of(used->quorum, own->quorum) == used->quorum.end();
}

// Empty unless the probe proves that the link is broken.
std::string link_failure(const ProbeReport& probe, const ServerReport& from, const ServerReport& to) {
  const bool is_closed = probe.result == ProbeResult::closed || probe.cause == kRefusedByLeader;
  if (is_closed && has_wrong_quorum_port(from, to, ServerId{probe.server}))
    return "that server would lead on another port";
  if (probe.result == ProbeResult::failed && ran_before(to, probe, kReportSkewMs)) return probe.cause;
  if (met_other_process(probe, to) && ran_before(to, probe, kLastingFailureMs))
    return "another server answers there";
  return "";
}

std::string differing_address(const ProbeReport& probe, const ServerReport& from, const ServerReport& to) {
  const zab::Member* const used = line_in(from, ServerId{probe.server});
  const zab::Member* const own = line_in(to, ServerId{probe.server});
  if (used == nullptr || own == nullptr) return "";
  const auto port = probe.port == "quorum" ? &zab::Member::quorum : &zab::Member::election;
  const std::vector<zab::Address>& addresses = own->*port;
  if (addresses.empty() || addresses == used->*port || is_wildcard_host(addresses.front().host)) return "";
  return join_host_port(addresses.front().host, addresses.front().port);
}

void judge_link(const ServerReport& from, const ServerReport& to, Link& link) {
  bool has_doubt = false;
  for (const ProbeReport& probe : from.ports.probes) {
    if (probe.server != link.to.value) continue;
    if (std::string cause = link_failure(probe, from, to); !cause.empty()) {
      link.state = Link::State::broken;
      link.port = probe.port;
      link.address = probe.address;
      link.cause = std::move(cause);
      link.own_address = differing_address(probe, from, to);
      return;
    }
    has_doubt = has_doubt || probe.result == ProbeResult::unknown || probe.result == ProbeResult::failed ||
                met_other_process(probe, to);
    link.state = has_doubt ? Link::State::not_checked : Link::State::ok;
  }
}

template <class Matches>
bool has_recent_probe(const std::vector<ServerReport>& reports, const ServerReport& server, Matches matches) {
  return std::ranges::any_of(reports, [&](const ServerReport& report) {
    return std::ranges::any_of(report.ports.probes, [&](const ProbeReport& probe) {
      return probe.server == server.id && probe.age_ms < kLastingFailureMs && matches(probe);
    });
  });
}

}  // namespace

std::string_view name_of(Link::State state) {
  static constexpr std::array<std::string_view, 3> kNames = {"ok", "not_checked", "broken"};
  return kNames.at(static_cast<size_t>(state));
}

bool is_reached_by_peer(const std::vector<ServerReport>& reports, const ServerReport& server) {
  return has_recent_probe(reports, server, [&](const ProbeReport& probe) {
    return probe.instance && !met_other_process(probe, server);
  });
}

bool is_known_to_run(const std::vector<ServerReport>& reports, const ServerReport& server) {
  // OpenSSL calls the other side's rejection an alert.
  const auto is_rejection = [](const ProbeReport& probe) {
    return probe.cause.find("certificate") != std::string::npos ||
           probe.cause.find("alert") != std::string::npos;
  };
  if (server.is_serving() || server.responded || server.is_listening) return true;
  // It may have frozen, or lost its host, since the last probe.
  if (server.timed_out) return false;
  return is_reached_by_peer(reports, server) || has_recent_probe(reports, server, is_rejection);
}

std::vector<Link> voter_links(const std::vector<ServerReport>& reports, const zab::Membership& membership) {
  std::map<ServerId, size_t> running;
  for (size_t i = 0; i < reports.size(); ++i) {
    const std::optional<int64_t> id = reports[i].id;
    if (id && membership.is_voter(ServerId{*id}) && is_known_to_run(reports, reports[i]))
      running.emplace(ServerId{*id}, i);
  }
  std::vector<Link> links;
  for (const auto& [from, reporter] : running) {
    for (const auto& [to, target] : running) {
      if (from != to)
        judge_link(reports[reporter], reports[target], links.emplace_back(Link{reporter, from, to}));
    }
  }
  return links;
}

}  // namespace paddock::reports
