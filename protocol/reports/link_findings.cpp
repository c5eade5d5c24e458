#include "protocol/reports/link_findings.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <optional>
#include <string>

#include "protocol/base/text.h"
#include "protocol/reports/links.h"

namespace paddock::reports {
namespace {

void check_link(const Link& link, const ServerFindings& out) {
  if (link.state != Link::State::broken) return;
  const int64_t to = link.to.value;
  out.add(
      Condition::peer_unreachable, Severity::warning,
      fmt::format("cannot reach server {} at {}", to, link.address),
      fmt::format("cannot reach the {} port of server {} at {}: {}", link.port, to, link.address, link.cause),
      link.own_address.empty()
          ? "Both servers run. Check the firewall, DNS, and their certificates and logins before you stop "
            "any voter."
          : fmt::format(
                "The server.{0} lines differ: server {0} has {1} for itself. Correct the line on server {2} "
                "and send it SIGHUP, or check the route to that address.",
                to, link.own_address, link.from.value));
}

// "server 2", "servers 2, 3 and 4"
std::string servers_text(std::vector<int64_t> ids) {
  const int64_t last = ids.back();
  ids.pop_back();
  return ids.empty() ? fmt::format("server {}", last)
                     : fmt::format("servers {} and {}", fmt::join(ids, ", "), last);
}

// A server without a leader advises starting all that it does not hear (server/replica/wait_advice.cpp).
void correct_start_advice(const std::vector<ServerReport>& reports, std::string& reason) {
  constexpr std::string_view kStart = "Start or reconnect ";
  const size_t begin = reason.find(kStart);
  if (begin == std::string::npos) return;
  std::string sentence = reason.substr(begin, reason.find('.', begin) - begin);
  std::ranges::replace(sentence, ',', ' ');
  std::vector<int64_t> running;
  std::vector<int64_t> others;
  for (const std::string_view word : parts_of(sentence, ' ')) {
    const std::optional<int64_t> id = parse_number(word);
    if (!id) continue;
    const auto report = std::ranges::find(reports, id, &ServerReport::id);
    (report != reports.end() && is_known_to_run(reports, *report) ? running : others).push_back(*id);
  }
  if (running.empty()) return;
  reason.replace(begin, sentence.size(),
                 fmt::format("{}Repair the connection to {}, which {} running",
                             others.empty() ? "" : fmt::format("{}{}. ", kStart, servers_text(others)),
                             servers_text(running), running.size() == 1 ? "is" : "are"));
}

}  // namespace

std::vector<ServerReport> cross_checked(const std::vector<ServerReport>& reports) {
  std::vector<ServerReport> checked = reports;
  for (ServerReport& report : checked) {
    if (!report.responded) report.is_listening = is_known_to_run(reports, report);
    correct_start_advice(reports, report.error);
  }
  return checked;
}

void check_links(const std::vector<ServerReport>& reports, const zab::Membership& membership,
                 std::vector<Finding>& findings) {
  for (const Link& link : voter_links(reports, membership))
    check_link(link, ServerFindings(reports[link.reporter], link.reporter, findings));
}

// A proxy may forward to ports on loopback.
void check_loopback(const ServerReport& report, const std::vector<ServerReport>& reports,
                    const ServerFindings& out) {
  const std::optional<LoopbackReport>& loopback = report.ports.loopback;
  if (!loopback || is_reached_by_peer(reports, report)) return;
  out.add(Condition::peer_ports_on_loopback, Severity::warning, "peer ports on loopback", loopback->problem,
          loopback->remedy);
}

}  // namespace paddock::reports
