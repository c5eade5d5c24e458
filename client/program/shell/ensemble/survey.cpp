#include "client/program/shell/ensemble/survey.h"

#include <algorithm>
#include <atomic>
#include <map>
#include <utility>

#include "client/connect_string.h"
#include "client/program/shell/ensemble/ensemble.h"
#include "client/program/shell/ensemble/four_letter.h"
#include "client/program/shell/output/table.h"
#include "protocol/client/server_question.h"
#include "protocol/json/document.h"
#include "protocol/jute/codec.h"
#include "protocol/membership/membership_lines.h"
#include "protocol/reports/health.h"
#include "protocol/reports/replica_comparison.h"
#include "protocol/reports/voters.h"

namespace paddock::client::shell {
namespace {

using reports::ServerReport;

// A session needs a leader. The report must not wait long for one that has frozen.
constexpr int64_t kSurveySessionMs = 2000;

struct SessionReply {
  std::string body;
  SessionId session;
};

// Sends one request in a session of its own. Returns nothing if that fails.
std::optional<SessionReply> request_once(const HostPort& server, ConnectionOptions options, OpCode type,
                                         const std::string& body) {
  options.connect_timeout_ms = std::min(options.connect_timeout_ms, kSurveySessionMs);
  options.is_operator = true;
  std::atomic<int64_t> session = 0;  // outlives the connection's thread
  Connection connection(ConnectString{{server}, ""}, options, [](const Event&) {});
  if (!connection.wait_connected()) return std::nullopt;
  auto reply = connection.call<std::string>([=, &session](Client& client, Callback<std::string> done) {
    session = client.session_id().value;
    client.raw(type, body, std::move(done));
  });
  if (!reply) return std::nullopt;
  return SessionReply{std::move(reply.value), SessionId{session}};
}

// Apache ZooKeeper reports neither its id nor its members. But /zookeeper/config shows each server's own
// configuration, and a session id begins with the low byte of the server's id.
bool read_identity(const HostPort& server, const ConnectionOptions& options, ServerReport& report) {
  const auto reply =
      request_once(server, options, OpCode::get_data, jute::encoded(PathWatchRequest{kConfigPath, false}));
  if (!reply) return false;
  const auto node = jute::decoded<GetDataResponse>(reply->body);
  if (!node) return false;
  auto membership = zab::parse_membership(node->data.view());
  if (!membership || membership->members.empty()) return false;
  std::vector<int64_t> ids;
  for (const auto& entry : membership->members) {
    if (((entry.first.value ^ (reply->session.value >> 56)) & 0xff) == 0) ids.push_back(entry.first.value);
  }
  if (!report.id && ids.size() == 1) report.id = ids.front();
  report.membership = std::move(*membership);
  return true;
}

bool is_in_quorum(const ServerReport& report) {
  return report.is_serving() && report.mode != "standalone" && report.mode != "read-only";
}

std::vector<ServerReport> examine_servers(const std::vector<HostPort>& addresses,
                                          const ConnectionOptions& options) {
  std::vector<ServerReport> all = fetch_reports(addresses, options.transport);
  std::vector<size_t> serving;
  std::vector<HostPort> serving_addresses;
  for (size_t i = 0; i < all.size(); ++i) {
    if (!is_in_quorum(all[i])) continue;
    serving.push_back(i);
    serving_addresses.push_back(addresses[i]);
  }
  bool has_written = false;
  for (const size_t i : serving) {
    if (all[i].membership) continue;
    // The other sessions would fail for the same reason, each after its own timeout.
    if (!read_identity(addresses[i], options, all[i])) break;
    has_written = true;
  }
  if (!has_written) return all;
  // A session may be the first write of an epoch, which makes the earlier reports look outdated.
  std::vector<ServerReport> newer = fetch_reports(serving_addresses, options.transport);
  for (size_t i = 0; i < serving.size(); ++i) {
    ServerReport& report = all[serving[i]];
    if (!newer[i].id) newer[i].id = report.id;
    if (!newer[i].membership) newer[i].membership = report.membership;
    report = std::move(newer[i]);
  }
  return all;
}

std::map<int64_t, ServerReport> relayed_reports(const HostPort& server, const ConnectionOptions& options) {
  const auto reply = request_once(server, options, kAskServer, jute::encoded(ServerQuestion{"status", ""}));
  const auto text = reply ? jute::decoded<Text>(reply->body) : std::nullopt;
  const Json answer = json::read_or_null(text ? text->view() : "", json::kResponse);
  std::map<int64_t, ServerReport> relayed;
  if (!answer.is_object() || !answer.contains("reports")) return relayed;
  for (const Json& one : answer["reports"]) {
    if (!one.is_string()) continue;
    ServerReport report = reports::parse_srvr("", one.get_ref<const std::string&>());
    if (const auto id = report.id) relayed.emplace(*id, std::move(report));
  }
  return relayed;
}

bool has_client_port(const zab::Member& member, const ConnectionOptions& options) {
  const bool uses_tls = options.transport != nullptr;
  return reports::client_address_of(member, uses_tls).port > 0 && (!uses_tls || member.secure_client);
}

// Most configurations name no client ports. Then every server probably has the same one.
HostPort address_of(const zab::Member& member, const HostPort& first, const ConnectionOptions& options) {
  const zab::Address address = reports::client_address_of(member, options.transport != nullptr);
  return {address.host, has_client_port(member, options) ? static_cast<uint16_t>(address.port) : first.port};
}

bool has_report(const Survey& survey, ServerId id) {
  return std::ranges::count(survey.reports, std::optional(id.value), &ServerReport::id) > 0;
}

// A given server that did not report its id is recognized by its address, if only one of the `candidates`
// has that address.
void identify(const std::vector<HostPort>& given, const std::vector<zab::Member>& candidates,
              const ConnectionOptions& options, Survey& survey) {
  std::vector<ServerId> ids;
  std::vector<HostPort> addresses;
  for (const zab::Member& member : candidates) {
    if (has_report(survey, member.id)) continue;
    ids.push_back(member.id);
    addresses.push_back(address_of(member, given.front(), options));
  }
  const auto is_anonymous = [](const ServerReport& report) { return !report.id; };
  if (ids.empty() || std::ranges::none_of(survey.reports, is_anonymous)) return;
  const auto matches = same_endpoints(given, addresses);
  for (size_t i = 0; i < ids.size(); ++i) {
    const std::optional<size_t> match = matches[i];
    if (match && !survey.reports[*match].id && std::ranges::count(matches, match) == 1)
      survey.reports[*match].id = ids[i].value;
  }
}

// Without client ports in the configuration, a given server that is down can be recognized only by its host.
// If a host has as many such servers as `silent` members without a report, they are those members. Nothing
// shows which of several is which, so ascending ports are paired with ascending ids.
void identify_by_host(const std::vector<HostPort>& given, const std::vector<zab::Member>& silent,
                      const ConnectionOptions& options, Survey& survey) {
  std::vector<size_t> down;  // indexes of `given`
  std::vector<HostPort> hosts;
  for (size_t i = 0; i < given.size(); ++i) {
    if (survey.reports[i].id || survey.reports[i].responded) continue;
    down.push_back(i);
    hosts.push_back({given[i].host, given.front().port});
  }
  std::vector<int64_t> ids;
  std::vector<HostPort> all_hosts = hosts;  // those of `down`, then those of `ids`
  for (const zab::Member& member : silent) {
    if (has_report(survey, member.id) || has_client_port(member, options)) continue;
    ids.push_back(member.id.value);
    all_hosts.push_back(address_of(member, given.front(), options));
  }
  if (down.empty() || ids.empty()) return;
  const auto host_of = same_endpoints(hosts, all_hosts);
  for (size_t host = 0; host < hosts.size(); ++host) {
    std::map<uint16_t, size_t> down_by_port;  // two names with one port are one server
    for (size_t i = 0; i < down.size(); ++i) {
      if (host_of[i] == host) down_by_port.emplace(given[down[i]].port, down[i]);
    }
    std::vector<int64_t> ids_on_host;
    for (size_t i = 0; i < ids.size(); ++i) {
      if (host_of[down.size() + i] == host) ids_on_host.push_back(ids[i]);
    }
    if (ids_on_host.size() != down_by_port.size()) continue;
    size_t next = 0;
    for (const auto& entry : down_by_port) survey.reports[entry.second].id = ids_on_host[next++];
  }
}

// Two names on the command line may mean one server, which is not two leaders.
void remove_duplicates(std::vector<ServerReport>& all) {
  std::vector<ServerReport> unique;
  for (ServerReport& report : all) {
    const auto is_same = [&](const ServerReport& other) {
      return !report.instance.empty() && other.instance == report.instance;
    };
    if (std::ranges::none_of(unique, is_same)) unique.push_back(std::move(report));
  }
  all = std::move(unique);
}

// A guessed address may belong to another server, for example if several servers share a host.
void ask_directly(const std::vector<size_t>& indexes, const std::vector<HostPort>& addresses,
                  const ConnectionOptions& options, std::vector<ServerReport>& all) {
  std::vector<ServerReport> fetched = examine_servers(addresses, options);
  for (size_t i = 0; i < indexes.size(); ++i) {
    ServerReport& report = all[indexes[i]];
    if (fetched[i].id && fetched[i].id != report.id) continue;
    fetched[i].id = report.id;
    report = std::move(fetched[i]);
  }
}

using RelayedReports = std::map<int64_t, ServerReport>;

// Appends a report for each of the `members` that has none.
void add_members(const std::vector<HostPort>& given, const std::vector<zab::Member>& members,
                 const RelayedReports& relayed, const ShellOptions& shell, Survey& survey) {
  const ConnectionOptions& options = shell.connection;
  // A server that does not respond is more likely one that the leader has not heard from either.
  std::vector<zab::Member> silent = members;
  std::erase_if(silent, [&relayed](const zab::Member& member) { return relayed.contains(member.id.value); });
  identify(given, silent, options, survey);
  if (!relayed.empty()) identify(given, members, options, survey);
  identify_by_host(given, silent, options, survey);

  std::vector<HostPort> addresses;
  addresses.reserve(members.size());
  for (const zab::Member& member : members) addresses.push_back(address_of(member, given.front(), options));
  std::vector<size_t> missing;
  std::vector<HostPort> missing_addresses;
  for (size_t i = 0; i < members.size(); ++i) {
    const int64_t id = members[i].id.value;
    if (has_report(survey, members[i].id)) continue;
    const HostPort& address = addresses[i];
    const bool is_ambiguous = std::ranges::count(given, address) > 0 ||
                              std::ranges::count(addresses, address) > 1 ||
                              (!shell.profile.empty() && !shell.scope->admit_member(address));
    const auto found = relayed.find(id);
    ServerReport report;
    if (found != relayed.end()) {
      report = found->second;
    } else {
      report.source = ServerReport::Source::none;
      if (!is_ambiguous) {
        missing.push_back(survey.reports.size());
        missing_addresses.push_back(address);
      }
    }
    report.id = id;
    report.server = is_ambiguous ? fmt::format("server.{}", id) : to_string(address);
    survey.reports.push_back(std::move(report));
  }
  ask_directly(missing, missing_addresses, options, survey.reports);
}

// A server whose client port fails can still report through the leader, and its report may show the cause.
void add_relayed_details(const RelayedReports& relayed, std::vector<ServerReport>& all) {
  for (ServerReport& report : all) {
    const auto found = report.id ? relayed.find(*report.id) : relayed.end();
    if (report.responded || report.error.empty() || found == relayed.end()) continue;
    ServerReport detailed = found->second;
    detailed.server = report.server;
    detailed.port_error = report.error;
    report = std::move(detailed);
  }
}

// The given servers are asked first. Under load they would seem to lag behind those that report later.
void take_later_position(const ServerReport& later, ServerReport& report) {
  if (!report.is_serving() || later.mode != report.mode || later.instance != report.instance) return;
  report.zxid = later.zxid;
  report.nodes = later.nodes;
  report.reserved_nodes = later.reserved_nodes;
}

// The relaying server adds its own report last, after it has waited for missing members. So that one must
// not make the others seem to lag.
void take_relayed_position(const RelayedReports& relayed, ServerReport later, ServerReport& report) {
  int64_t newest = report.zxid;
  for (const auto& entry : relayed) {
    if (entry.first != report.id) newest = std::max(newest, entry.second.zxid);
  }
  const int64_t zxid = std::min(later.zxid, newest);
  if (later.zxid - zxid > zxid - report.zxid) later = report;  // its node count is the closer one
  later.zxid = zxid;
  take_later_position(later, report);
}

// Reads the positions at one time: through the leader if it relays all reports, or else directly.
void align_positions(const RelayedReports& relayed, const ConnectionOptions& options,
                     std::vector<ServerReport>& all) {
  std::vector<ServerReport*> direct;
  std::vector<HostPort> addresses;
  bool is_all_relayed = true;
  for (ServerReport& report : all) {
    if (!report.is_serving() || report.response_ms <= 0) continue;
    const auto found = report.id ? relayed.find(*report.id) : relayed.end();
    if (found != relayed.end()) take_relayed_position(relayed, found->second, report);
    is_all_relayed = is_all_relayed && found != relayed.end();
    if (const auto parsed = parse_connect_string(report.server)) {
      direct.push_back(&report);
      addresses.push_back(parsed->hosts.front());
    }
  }
  if (is_all_relayed || direct.size() < 2) return;
  const std::vector<ServerReport> later = fetch_reports(addresses, options.transport);
  for (size_t i = 0; i < direct.size(); ++i) take_later_position(later[i], *direct[i]);
  for (ServerReport& report : all) report.is_position_older = report.response_ms <= 0;
}

bool have_all_responded(const std::vector<ServerReport>& all, const zab::Membership& membership) {
  return std::ranges::all_of(reports::all_members(all, membership), [&all](const zab::Member& member) {
    const auto found = std::ranges::find(all, std::optional(member.id.value), &ServerReport::id);
    return found != all.end() && found->responded;
  });
}

}  // namespace

Survey survey_ensemble(const std::vector<HostPort>& given, const ShellOptions& shell) {
  const ConnectionOptions& options = shell.connection;
  Survey survey{examine_servers(given, options), std::nullopt};
  const HostPort* relay = nullptr;
  for (size_t i = 0; i < given.size(); ++i) {
    const ServerReport& report = survey.reports[i];
    if (report.membership && (!survey.membership || report.membership->version > survey.membership->version))
      survey.membership = report.membership;
    const bool has_leader = report.is_serving() && report.mode != "read-only" &&
                            report.quorum_silent_ms.value_or(0) < kSurveySessionMs;
    // Apache ZooKeeper has an id by now too, and would log the request as an invalid one.
    const bool can_relay = reports::runs_paddock(report);
    if (relay == nullptr && can_relay && report.membership && has_leader) relay = &given[i];
  }
  if (survey.membership) {
    const zab::Membership membership = *survey.membership;
    const bool needs_relay = relay != nullptr && !have_all_responded(survey.reports, membership);
    const RelayedReports relayed = needs_relay ? relayed_reports(*relay, options) : RelayedReports();
    // The members may know of further servers, which the second round adds.
    for (int round = 0; round < 2; ++round)
      add_members(given, reports::all_members(survey.reports, membership), relayed, shell, survey);
    add_relayed_details(relayed, survey.reports);
    if (survey.reports.size() > given.size()) align_positions(relayed, options, survey.reports);
  }
  remove_duplicates(survey.reports);
  reports::complete_from_leader(survey.reports);
  return survey;
}

std::optional<std::vector<HostPort>> member_addresses(const std::vector<HostPort>& given,
                                                      const ConnectionOptions& options) {
  std::vector<ServerReport> all = fetch_reports(given, options.transport, options.connect_timeout_ms);
  if (std::ranges::none_of(all, &ServerReport::responded)) return std::nullopt;
  std::vector<HostPort> addresses;
  bool can_open_session = true;
  for (size_t i = 0; i < all.size(); ++i) {
    ServerReport& report = all[i];
    if (!report.membership && can_open_session && is_in_quorum(report))
      can_open_session = read_identity(given[i], options, report);
    if (!report.membership) continue;
    for (const auto& entry : report.membership->members)
      addresses.push_back(address_of(entry.second, given.front(), options));
  }
  return addresses;
}

}  // namespace paddock::client::shell
