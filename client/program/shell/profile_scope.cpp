#include "client/program/shell/profile_scope.h"

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/udp.hpp>

#include "client/program/shell/backups/admin_discovery.h"
#include "client/program/shell/ensemble/ensemble.h"
#include "client/program/shell/ensemble/four_letter.h"
#include "client/program/shell/ensemble/survey.h"
#include "client/program/shell/output/errors.h"
#include "protocol/base/text.h"
#include "protocol/errands/resolver.h"

namespace paddock::client::shell {
namespace {

// Whether the address means a different machine on each host.
bool is_host_relative(const HostPort& server) {
  namespace ip = boost::asio::ip;
  boost::system::error_code not_numeric;
  ip::address address = ip::make_address(server.host, not_numeric);
  if (not_numeric) {
    const std::string name = to_lower(server.host);
    return name.empty() || name == "localhost" || name.starts_with("localhost.") || name == "ip6-localhost";
  }
  if (address.is_v6() && address.to_v6().is_v4_mapped())
    address = ip::make_address_v4(ip::v4_mapped, address.to_v6());
  return address.is_loopback() || address.is_unspecified();
}

// The address in `known` that somebody probably meant who wrote only its host, and so got the default port.
std::optional<HostPort> meant_without_port(const std::vector<HostPort>& servers,
                                           const std::vector<HostPort>& known) {
  for (const HostPort& server : servers) {
    if (server.port != kDefaultPort || std::ranges::count(known, server) > 0) continue;
    const auto found = std::ranges::find_if(known, [&](const HostPort& other) {
      return other.port != kDefaultPort && to_lower(other.host) == to_lower(server.host);
    });
    if (found != known.end()) return *found;
  }
  return std::nullopt;
}

}  // namespace

bool are_all_among(const std::vector<HostPort>& servers, const std::vector<HostPort>& known) {
  return std::ranges::all_of(servers, [&](const HostPort& server) {
    const auto is_same = [&](const HostPort& other) {
      return other.port == server.port && to_lower(other.host) == to_lower(server.host);
    };
    if (std::ranges::any_of(known, is_same)) return true;
    // Another name could have further addresses, or resolve differently for the connection.
    boost::system::error_code not_numeric;
    boost::asio::ip::make_address(server.host, not_numeric);
    return (!not_numeric || server.host == "localhost") &&
           same_endpoints(known, {server}).front().has_value();
  });
}

ProfileScope::ProfileScope(cli::Profile profile, cli::Arguments options)
    : profile_(std::move(profile)),
      options_(std::move(options)),
      own_(cli::make_profile_target(profile_, options_, print_notice)),
      named_(*parse_connect_string(
          cli::with_default_host(profile_.settings.text("--server"), [](std::string_view) {}))) {
  timeout_ms_ = std::min(
      kWordTimeoutMs, cli::FlagReader(options_).duration_ms("--connect-timeout", kWordTimeoutMs, {1000, 1}));
  options_.set("--profile", "none");
}

Result<cli::Target> ProfileScope::initial_target(const std::vector<HostPort>& servers) {
  if ((!own_ && !profile_.is_default) || covers(servers)) return own_;
  // With a default profile, it is normal to name another ensemble.
  const auto is_known = [this](const HostPort& server) { return are_all_among({server}, known_); };
  const std::string given = options_.text("--server", cli::variable("PADDOCK_SERVER"));
  const bool forgets_port = given.find(fmt::format(":{}", kDefaultPort)) == std::string::npos &&
                            meant_without_port(servers, known_);
  if (!profile_.is_default || query_ == Query::failed || forgets_port ||
      (servers.size() > 1 && std::ranges::any_of(servers, is_known)))
    warn(servers, "server");
  return foreign();
}

Result<cli::Target> ProfileScope::client_target(const std::vector<HostPort>& servers,
                                                const cli::Target& usual) {
  if (covers(servers)) return usual;
  warn(servers, "server");
  return foreign();
}

Result<cli::Target> ProfileScope::admin_target(const AdminAddress& address, const cli::Target& usual) {
  if (names_admin(address)) return usual;
  const auto named = parse_admin_address(profile_.settings.text("--admin"));
  if (named && named->is_secure && !address.is_secure) {
    print_notice(
        fmt::format("warning: connecting to {} without the profile {}, whose line admin= requires TLS. Add "
                    "https:// to --admin",
                    to_string(address.hosts.front()), profile_.path));
    return foreign();
  }
  std::vector<HostPort> ports = named ? named->hosts : std::vector<HostPort>();
  query_members();
  if (query_ == Query::answered) {
    const auto replies =
        ask_servers(known_, std::string(reports::kMoreOfSrvr), query_transport_, timeout_ms_);
    for (size_t i = 0; i < known_.size(); ++i) {
      if (!replies[i]) continue;
      for (const AdminAddress& port : admin_ports_of(known_[i], parse_server_identity(replies[i]->text))) {
        if (address.is_secure || !port.is_secure) ports.push_back(port.hosts.front());
      }
    }
  }
  if (are_all_among(address.hosts, ports)) return usual;
  warn(address.hosts, "admin");
  return foreign();
}

bool ProfileScope::covers(const std::vector<HostPort>& servers) {
  if (are_all_among(servers, known_)) return true;
  if (!std::ranges::all_of(servers, [this](const HostPort& server) { return can_be_member(server); }))
    return false;
  query_members();
  return are_all_among(servers, known_);
}

bool ProfileScope::admit_member(const HostPort& address) {
  if (!can_be_member(address)) return false;
  if (std::ranges::count(known_, address) == 0) known_.push_back(address);
  return true;
}

bool ProfileScope::names_admin(const AdminAddress& address) const {
  const auto named = parse_admin_address(profile_.settings.text("--admin"));
  return named && (address.is_secure || !named->is_secure) && are_all_among(address.hosts, named->hosts);
}

std::vector<AdminAddress> ProfileScope::admin_ports_of(const HostPort& server,
                                                       const ServerIdentity& identity) const {
  std::vector<AdminAddress> ports = admin_candidates(server.host, identity);
  // A second candidate is the only address that the port listens on.
  if (ports.size() < 2 || is_on_this_host(server)) return ports;
  if (is_host_relative(ports.back().hosts.front())) return {};
  if (is_on_this_host(ports.back().hosts.front())) ports.pop_back();
  return ports;
}

void ProfileScope::query_members() {
  if (query_ != Query::none) return;
  query_ = Query::failed;
  auto target = cli::make_query_target(profile_, options_);
  if (!target) return;
  target->connection.connect_timeout_ms = timeout_ms_;
  const auto members = member_addresses(named_.hosts, target->connection);
  if (!members) return;
  query_ = Query::answered;
  query_transport_ = target->connection.transport;
  for (const HostPort& member : *members) admit_member(member);
}

bool ProfileScope::is_on_this_host(const HostPort& server) const {
  if (is_host_relative(server)) return true;
  boost::asio::io_context io;
  boost::system::error_code error;
  const auto timeout = std::chrono::ceil<std::chrono::seconds>(std::chrono::milliseconds(timeout_ms_));
  for (const auto& found : errands::resolve_within(timeout, server.host, server.port, error)) {
    const boost::asio::ip::udp::endpoint local(found.address(), 0);
    boost::asio::ip::udp::socket socket(io);
    socket.open(local.protocol(), error);
    if (!error) socket.bind(local, error);
    if (!error) return true;
  }
  return false;
}

bool ProfileScope::can_be_member(const HostPort& address) {
  if (!is_host_relative(address)) return true;
  if (!has_local_server_.has_value())
    has_local_server_ =
        std::ranges::any_of(named_.hosts, [this](const HostPort& server) { return is_on_this_host(server); });
  return *has_local_server_;
}

void ProfileScope::warn(const std::vector<HostPort>& ports, std::string_view key) const {
  std::string names;
  std::string unknown;
  for (const HostPort& port : ports) {
    names += (names.empty() ? "" : ",") + to_string(port);
    if (!are_all_among({port}, known_)) unknown += (unknown.empty() ? "" : ",") + to_string(port);
  }
  if (!own_) {
    print_notice(fmt::format("warning: connecting to {} without the {}", names, own_.fault().message));
    return;
  }
  if (const auto meant = meant_without_port(ports, known_); meant && key == "server") {
    print_notice(
        fmt::format("warning: connecting to {} without the profile {}, which has another port for that host. "
                    "To use the profile, write {}",
                    names, profile_.path, to_string(*meant)));
    return;
  }
  if (unknown.empty() || unknown == names) unknown = "that address";
  print_notice(fmt::format(
      "warning: connecting to {} without the profile {}, whose servers {} {}. To use the profile there, add "
      "the address to its line {}=",
      names, profile_.path, query_ == Query::failed ? "did not respond to a query about" : "do not report",
      unknown, key));
}

Result<cli::Target> ProfileScope::foreign() {
  if (!foreign_) {
    cli::Arguments options = options_;
    options.remove("--server");
    foreign_ = cli::make_target(options, print_notice);
  }
  return *foreign_;
}

}  // namespace paddock::client::shell
