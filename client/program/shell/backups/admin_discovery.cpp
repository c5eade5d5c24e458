#include "client/program/shell/backups/admin_discovery.h"

#include <algorithm>
#include <memory>
#include <set>
#include <utility>

#include "client/program/shell/backups/flags.h"
#include "client/program/shell/ensemble/four_letter.h"
#include "client/program/shell/input/interrupt.h"
#include "protocol/base/text.h"
#include "protocol/reports/server_report.h"

namespace paddock::client::shell {
namespace {

const Json& member_of(const Json& object, const char* key) {
  static const Json null;
  const auto found = object.find(key);
  return found == object.end() ? null : *found;
}

std::string text_member_of(const Json& object, const char* key) {
  const Json& member = member_of(object, key);
  return member.is_string() ? member.get<std::string>() : "";
}

void add_reason(std::string& reasons, std::string_view reason) {
  reasons += fmt::format("{}{}", reasons.empty() ? "" : "; ", reason);
}

std::vector<AdminAddress> reported_admin_ports(const Shell& shell, const HostPort& server,
                                               const ServerIdentity& identity) {
  return shell.options().profile.empty() ? admin_candidates(server.host, identity)
                                         : shell.options().scope->admin_ports_of(server, identity);
}

class AdminDiscovery {
 public:
  AdminDiscovery(Shell& shell, AdminPort& port, std::vector<HostPort> hosts)
      : shell_(shell), port_(port), hosts_(std::move(hosts)) {}

  // The user has named both ports. If nothing can be proved either way, --admin decides, unless the
  // port would get the login of a profile that does not name it.
  ExitCode verify(const AdminAddress& given) {
    ask_client_ports();
    if (!has_identities()) open_sessions();
    std::vector<AdminAddress> candidates;
    candidates.reserve(given.hosts.size());
    for (const HostPort& host : given.hosts) candidates.push_back({{host}, given.is_secure, given.commands});
    return choose(candidates, !port_.uses_profile() || shell_.options().scope->names_admin(given));
  }

  ExitCode discover(AdminUse use) {
    ask_client_ports();
    if (has_identities()) return choose_reported();
    // Scripts on a server's host run `paddock backup DIR` without --server, whatever the client port is.
    if (!shell_.options().servers_given && !has_answer_ && use == AdminUse::backup) {
      const HostPort usual{hosts_.front().host, kAdminPort};
      shell_.complain(
          fmt::format("No server answers at {}; using the admin port {} unverified (see --server)",
                      shell_.options().servers, to_string(usual)));
      return port_.use({{usual}});
    }
    open_sessions();
    if (interrupt::requested()) return shell_.interrupted();
    if (session_ids_.empty()) {
      return shell_.fail(session_error_,
                         "Cannot find the admin port (--admin HOST:PORT names it): " + session_faults_);
    }
    std::vector<AdminAddress> candidates;
    candidates.reserve(hosts_.size());
    for (const HostPort& host : hosts_) candidates.push_back({{{host.host, kAdminPort}}});
    return choose(candidates, false);
  }

 private:
  enum class Match { same, other, unknown };

  void ask_client_ports() {
    const std::string more(reports::kMoreOfSrvr);
    const MakeTransport& transport = shell_.options().connection.transport;
    auto replies = ask_servers(hosts_, more, transport);
    const auto are_all_silent = [&] {
      return std::ranges::none_of(replies, [](const auto& reply) { return reply.ok(); });
    };
    // --ca implies --tls, but may be meant for the admin port alone. An unauthenticated response must not
    // decide where a profile's login goes.
    const bool allows_plaintext = shell_.options().profile.empty() || !shell_.options().admin.empty();
    const bool accepts_transport = !are_all_silent();
    if (!accepts_transport && transport && allows_plaintext) replies = ask_servers(hosts_, more, nullptr);
    // Apache ZooKeeper may reset the connection because of the bytes after the word.
    if (are_all_silent()) replies = ask_servers(hosts_, "srvr", transport);
    for (const auto& reply : replies) {
      identities_.push_back(reply.ok() ? parse_server_identity(reply->text) : ServerIdentity());
      has_answer_ = has_answer_ || reply.ok();
      if (accepts_transport && !identities_.back().instance.empty() && !identities_.back().mode.empty())
        port_.add_client_port(hosts_[identities_.size() - 1]);
    }
  }

  bool has_identities() const {
    return std::ranges::any_of(identities_, [](const ServerIdentity& id) { return !id.instance.empty(); });
  }

  // One on each server, because an admin port lists only the clients of its own server.
  void open_sessions() {
    for (const HostPort& host : hosts_) {
      sessions_.push_back(std::make_unique<Connection>(ConnectString{{host}, ""}, shell_.options().connection,
                                                       [](const Event&) {}));
    }
    for (const auto& session : sessions_) {
      if (const Status connected = session->wait_connected_or_diagnose(); !connected) {
        session_error_ = session->why_unconnected();
        add_reason(session_faults_, connected.fault().message);
        continue;
      }
      const auto id = session->call<int64_t>([](Client& client, const Callback<int64_t>& done) {
        done({ErrorCode::ok, client.session_id().value});
      });
      if (id) session_ids_.insert(id.value);
    }
  }

  ExitCode choose_reported() {
    std::vector<AdminAddress> candidates;
    for (const bool is_serving : {true, false}) {
      for (size_t i = 0; i < hosts_.size(); ++i) {
        if (identities_[i].mode.empty() == is_serving) continue;
        for (AdminAddress& address : reported_admin_ports(shell_, hosts_[i], identities_[i]))
          candidates.push_back(std::move(address));
      }
    }
    if (!candidates.empty()) return choose(candidates, false);
    if (std::ranges::any_of(identities_, [](const ServerIdentity& id) { return id.admin.has_value(); })) {
      return shell_.fail(
          ExitCode::unreachable,
          fmt::format("The admin port of {} accepts only local clients (admin.serverAddress). Run the "
                      "command on a server, or name a tunnel in the profile's line admin=",
                      shell_.options().servers));
    }
    return shell_.fail(
        ExitCode::unreachable,
        fmt::format("{} has no admin port: admin.enableServer is false, or another program has "
                    "the port (admin.serverPort)",
                    shell_.options().servers));
  }

  ExitCode choose(const std::vector<AdminAddress>& candidates, bool trusts_unknown) {
    std::string silent;
    std::string strangers;
    for (const AdminAddress& candidate : candidates) {
      if (interrupt::requested()) return shell_.interrupted();
      if (const ExitCode code = port_.use(candidate); code != ExitCode::ok) return code;
      const std::string name = to_string(candidate.hosts.front());
      const Result<Match> match = compare();
      if (!match) {
        add_reason(silent, match.fault().message);
      } else if (*match == Match::same) {
        return ExitCode::ok;
      } else if (*match == Match::unknown && trusts_unknown) {
        shell_.complain(fmt::format("Cannot verify that the admin port {} belongs to {}", name,
                                    shell_.options().servers));
        return ExitCode::ok;
      } else {
        add_reason(strangers, name);
      }
    }
    if (strangers.empty()) {
      const char* const advice =
          trusts_unknown ? "" : "; without admin.serverAddress it accepts only local clients";
      return shell_.fail(ExitCode::unreachable,
                         fmt::format("No admin port answers (--admin HOST:PORT): {}{}", silent, advice));
    }
    return shell_.fail(ExitCode::refused,
                       fmt::format("{} is not the admin port of {}; --admin HOST:PORT must name that of the "
                                   "same server or ensemble",
                                   strangers, shell_.options().servers));
  }

  // Whether the admin port in use belongs to one of the named servers, or to their ensemble.
  Result<Match> compare() {
    const Result<Json> answer = port_.query(has_identities() ? "identity" : "connections");
    if (!answer) return answer.fault();
    if (lists_own_session(*answer)) return Match::same;
    const std::string instance = text_member_of(*answer, "instance");
    const std::string cluster = text_member_of(*answer, "cluster");
    Match match = Match::unknown;
    for (const ServerIdentity& named : identities_) {
      if (!instance.empty() && named.instance == instance) return Match::same;
      if (!cluster.empty() && named.cluster == cluster) return Match::same;
      if (!cluster.empty() && !named.cluster.empty()) match = Match::other;
    }
    const bool has_evidence = has_identities() || !session_ids_.empty();
    if (match == Match::other || !has_evidence) return match;
    // It is another server. Only members of an ensemble can stand in for each other.
    if (std::ranges::any_of(identities_, [](const ServerIdentity& id) { return id.mode == "standalone"; }))
      return Match::other;
    const Result<Json> stats = port_.query("server_stats");
    if (!stats) return stats.fault();
    const bool is_standalone =
        text_member_of(member_of(*stats, "server_stats"), "server_state") == "standalone";
    return is_standalone ? Match::other : Match::unknown;
  }

  bool lists_own_session(const Json& answer) const {
    for (const char* const list : {"connections", "secure_connections"}) {
      for (const Json& connection : member_of(answer, list)) {
        const Json& id = member_of(connection, "session_id");
        if (id.is_number_integer() && session_ids_.contains(id.get<int64_t>())) return true;
      }
    }
    return false;
  }

  Shell& shell_;
  AdminPort& port_;
  const std::vector<HostPort> hosts_;
  std::vector<ServerIdentity> identities_;  // one for each host
  bool has_answer_ = false;
  std::vector<std::unique_ptr<Connection>> sessions_;
  std::set<int64_t> session_ids_;
  ExitCode session_error_ = ExitCode::unreachable;
  std::string session_faults_;
};

}  // namespace

ServerIdentity parse_server_identity(std::string_view srvr_text) {
  ServerIdentity identity;
  for (const std::string_view line : parts_of(srvr_text, '\n')) {
    const size_t colon = line.find(": ");
    if (colon == std::string_view::npos) continue;
    const std::string_view key = line.substr(0, colon);
    const std::string_view value = line.substr(colon + 2);
    if (key == "Instance") identity.instance = value;
    if (key == "Cluster") identity.cluster = value;
    if (key == "Mode") identity.mode = value;
    if (key != "Admin" || value.find("://") == std::string_view::npos) continue;
    if (auto address = parse_admin_address(value); address.ok()) {
      if (std::ranges::count(value, '/') == 2) address->commands.clear();  // admin.commandURL=/
      identity.admin = std::move(*address);
    }
  }
  return identity;
}

std::vector<AdminAddress> admin_candidates(const std::string& client_host, const ServerIdentity& identity) {
  if (!identity.admin) return {};
  // The name that the user gave comes first: it also works through NAT, and matches the certificate.
  const HostPort bound = identity.admin->hosts.front();
  std::vector<AdminAddress> candidates = {*identity.admin};
  candidates.front().hosts = {{client_host, bound.port}};
  if (bound.host != client_host && bound.host != "0.0.0.0" && bound.host != "::")
    candidates.push_back(*identity.admin);
  return candidates;
}

ExitCode find_admin_port(Shell& shell, const Arguments& arguments, AdminUse use, AdminPort& port) {
  const auto servers = parse_connect_string(shell.options().servers);
  if (!servers) return shell.wrong_usage(servers.fault().message);
  if (!servers->chroot.empty()) {
    return shell.wrong_usage(fmt::format(
        "A backup covers the whole tree, not only the chroot {}; use -s HOST:PORT/", servers->chroot));
  }
  AdminDiscovery discovery(shell, port, servers->hosts);
  const bool has_flag = arguments.has(kAdminFlag.name);
  if (!has_flag && shell.options().admin.empty()) {
    const ExitCode code = port.begin(shell.options(), arguments);
    return code == ExitCode::ok ? discovery.discover(use) : code;
  }
  const auto given = parse_admin_address(arguments.text(kAdminFlag.name, shell.options().admin));
  if (!given) {
    const std::string source = has_flag ? "--admin" : "profile " + shell.options().profile + ", admin";
    return shell.wrong_usage(source + ": " + given.fault().message);
  }
  const ShellOptions& options = shell.options();
  Result<cli::Target> target = static_cast<const cli::Target&>(options);
  if (!options.profile.empty()) target = options.scope->admin_target(*given, options);
  if (!target) return shell.wrong_usage(target.fault().message);
  if (const ExitCode code = port.begin(*target, arguments); code != ExitCode::ok) return code;
  // --admin takes precedence over the servers of the default profile.
  const bool names_both = options.servers_given && (port.uses_profile() || !options.has_default_servers);
  return names_both ? discovery.verify(*given) : port.use(*given);
}

}  // namespace paddock::client::shell
