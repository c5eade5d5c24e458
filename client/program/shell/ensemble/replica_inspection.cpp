#include "client/program/shell/ensemble/replica_inspection.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <chrono>
#include <optional>
#include <string>
#include <thread>
#include <utility>

#include "client/connect_string.h"
#include "client/program/shell/ensemble/four_letter.h"
#include "client/program/shell/output/table.h"
#include "protocol/http/fetch.h"
#include "protocol/json/document.h"

namespace paddock::client::shell {
namespace {

using reports::Replica;
using reports::runs_paddock;
using reports::ServerReport;

// Reads the monitoring commands of one server.
class ReplicaInspector {
 public:
  ReplicaInspector(HostPort address, ConnectionOptions options)
      : address_(std::move(address)), options_(std::move(options)) {
    constexpr int64_t kSessionMs = 2000;  // a frozen leader must not hold up the report
    options_.connect_timeout_ms = std::min(options_.connect_timeout_ms, kSessionMs);
    options_.is_operator = true;
  }

  // On a shared host, the port can belong to another server, which would then be compared with itself.
  // Returns why the port cannot be used, or an empty string.
  std::string use_admin_port(uint16_t port, std::optional<int64_t> id) {
    admin_port_ = port;
    const Result<std::string> body = ask_admin_server("configuration");
    const Json configuration = json::read_or_null(body ? *body : "", json::kResponse);
    const auto found = configuration.find("server_id");
    if (id && found != configuration.end() && *found == *id) return "";
    admin_port_ = 0;
    return body ? "the response does not have this server's id" : body.fault().message;
  }

  std::optional<reports::DigestsByZxid> digests() const {
    const auto text = ask("hash");
    return text ? std::optional(reports::parse_digests(*text)) : std::nullopt;
  }

  std::optional<int64_t> mismatch_count() const {
    return reports::parse_mismatch_count(ask("mntr").value_or(""));
  }

  // A diverged follower counts a mismatch for every new session. One match therefore proves it equal.
  // `count`: the last result of mismatch_count().
  std::optional<bool> matches_leader(int64_t count) const {
    constexpr int kRounds = 3;
    for (int round = 0; round < kRounds; ++round) {
      if (!apply_transaction()) return std::nullopt;
      const std::optional<int64_t> later = mismatch_count();
      if (!later || *later < count) return std::nullopt;
      if (*later == count) return true;
      count = *later;
    }
    return false;
  }

  ServerReport report() const { return fetch_reports({address_}, options_.transport).front(); }

 private:
  // False: the server has applied none. A local session takes no transaction.
  bool apply_transaction() const {
    const ServerReport before = report();
    Connection connection(ConnectString{{address_}, ""}, options_, [](const Event&) {});
    if (!before.is_serving() || !connection.wait_connected()) return false;
    const ServerReport after = report();
    return after.is_serving() && after.zxid > before.zxid;
  }

  // The AdminServer knows a command by its four-letter word too.
  std::optional<std::string> ask(const std::string& word) const {
    auto reply = std::move(ask_servers({address_}, word, options_.transport).front());
    if (reply) return std::move(reply->text);
    if (admin_port_ == 0) return std::nullopt;
    Result<std::string> body = ask_admin_server(word);
    return body ? std::optional(std::move(*body)) : std::nullopt;
  }

  Result<std::string> ask_admin_server(const std::string& command) const {
    const std::string url =
        fmt::format("http://{}/commands/{}", to_string(HostPort{address_.host, admin_port_}), command);
    boost::asio::io_context io;
    Result<std::string> body = make_fault("no response");
    const auto fetch = http::HttpFetch::start(io, url, "", [&](Result<std::string> result) {
      body = std::move(result);
      io.stop();
    });
    io.run();
    return body;
  }

  HostPort address_;
  ConnectionOptions options_;
  uint16_t admin_port_ = 0;
};

// Nothing for a server that has no role, or whose report may have been relayed: its address is then a guess.
std::optional<HostPort> replica_address(const ServerReport& report, const std::vector<HostPort>& given) {
  const bool has_role = report.mode == "leader" || report.mode == "follower" || report.mode == "observer";
  if (!has_role || report.source != ServerReport::Source::server || !report.port_error.empty())
    return std::nullopt;
  const auto parsed = parse_connect_string(report.server);
  if (!parsed || (runs_paddock(report) && std::ranges::count(given, parsed->hosts.front()) == 0))
    return std::nullopt;
  return parsed->hosts.front();
}

// `srvr` reads the zxid and the number of nodes separately, so a write can come between them. They belong
// together only if both stay the same for a while.
void count_nodes(const std::vector<ServerReport>& all, const std::vector<ReplicaInspector>& inspectors,
                 std::vector<Replica>& replicas) {
  constexpr auto kPause = std::chrono::milliseconds(250);
  std::vector<ServerReport> first;
  first.reserve(inspectors.size());
  std::this_thread::sleep_for(kPause);  // our own sessions are still being closed
  for (const ReplicaInspector& inspector : inspectors) first.push_back(inspector.report());
  std::this_thread::sleep_for(kPause);
  for (size_t i = 0; i < replicas.size(); ++i) {
    if (runs_paddock(all[replicas[i].index])) continue;
    const ServerReport second = inspectors[i].report();
    if (second.is_serving() && second.zxid == first[i].zxid && second.nodes == first[i].nodes)
      replicas[i].count = Replica::NodeCount{second.zxid, second.nodes};
  }
}

}  // namespace

std::vector<Replica> inspect_replicas(const std::vector<ServerReport>& reports,
                                      const std::vector<HostPort>& given, const ConnectionOptions& options,
                                      uint16_t admin_port) {
  std::vector<Replica> replicas;
  std::vector<ReplicaInspector> inspectors;
  for (size_t i = 0; i < reports.size(); ++i) {
    const auto is_same = [&](const Replica& one) {
      return reports[i].id && reports[one.index].id == reports[i].id;
    };
    const std::optional<HostPort> address = replica_address(reports[i], given);
    if (!address || std::ranges::any_of(replicas, is_same)) continue;
    replicas.emplace_back().index = i;
    inspectors.emplace_back(*address, options);
  }
  const auto is_apache = [&reports](const Replica& one) { return !runs_paddock(reports[one.index]); };
  const bool has_peer = replicas.size() > 1 || std::ranges::any_of(reports, runs_paddock);
  if (!has_peer || std::ranges::none_of(replicas, is_apache)) return {};

  bool has_unchecked_follower = false;
  for (size_t i = 0; i < replicas.size(); ++i) {
    Replica& replica = replicas[i];
    const ServerReport& report = reports[replica.index];
    replica.admin_port = admin_port;
    if (is_apache(replica) && admin_port != 0)
      replica.admin_error = inspectors[i].use_admin_port(admin_port, report.id);
    replica.digests = inspectors[i].digests();
    const std::optional<int64_t> mismatches = inspectors[i].mismatch_count();
    replica.has_mismatch_count = mismatches.has_value();
    if (!is_apache(replica) || report.mode == "leader") continue;
    if (mismatches) replica.matches_leader = inspectors[i].matches_leader(*mismatches);
    has_unchecked_follower = has_unchecked_follower || !replica.matches_leader;
  }
  const auto has_other_count = [&](const Replica& one) {
    return reports[one.index].nodes != reports[replicas.front().index].nodes;
  };
  if (has_unchecked_follower && std::ranges::any_of(replicas, has_other_count))
    count_nodes(reports, inspectors, replicas);
  return replicas;
}

}  // namespace paddock::client::shell
