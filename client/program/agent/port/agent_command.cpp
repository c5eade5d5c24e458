#include "client/program/agent/port/agent_command.h"

#include <ifaddrs.h>
#include <net/if.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/udp.hpp>
#include <cctype>
#include <cstdlib>
#include <cstring>
#include <optional>
#include <vector>

#include "client/program/agent/port/agent.h"
#include "client/program/shell/programs/commands.h"
#include "client/program/shell/shell.h"
#include "protocol/base/host_port.h"
#include "protocol/base/paths.h"
#include "protocol/base/text.h"
#include "protocol/json/document.h"
#include "protocol/services/service_record.h"
#include "server/discovery/catalog_paths.h"

namespace paddock::agent {
namespace {

namespace ip = boost::asio::ip;
namespace shell = client::shell;
using client::cli::variable;

Status read_listener(const shell::Arguments& arguments, AgentOptions& options) {
  options.allows_remote = arguments.has("--allow-remote");
  if (!arguments.has("--listen")) return ok_status();
  const std::string text = arguments.text("--listen");
  const bool is_port = parse_port_number(text).has_value();
  const auto parts =
      is_port ? HostPortText{"127.0.0.1", text} : split_host_port(text).value_or(HostPortText{});
  options.port = parts.port ? parse_port_number(*parts.port).value_or(0) : options.port;
  options.address = parts.host == "localhost" ? "127.0.0.1" : std::string(parts.host);
  boost::system::error_code not_numeric;
  const ip::address address = ip::make_address(options.address, not_numeric);
  if (not_numeric || options.port == 0)
    return make_fault("--listen: '{}' is not an IP address with a port, such as 127.0.0.1:8500", text);
  if (address.is_loopback() || options.allows_remote) return ok_status();
  return make_fault(
      "--listen: {} is not a loopback address. Everyone who reaches the port acts with the agent's login; "
      "add "
      "--allow-remote to accept that",
      options.address);
}

// The addresses from which this host reaches a server. Connecting a UDP socket sends nothing.
std::vector<ip::address> addresses_toward(const client::HostPort& server) {
  boost::asio::io_context io;
  boost::system::error_code error;
  std::vector<ip::address> addresses;
  for (const auto& found : ip::udp::resolver(io).resolve(server.host, std::to_string(server.port), error)) {
    ip::udp::socket socket(io);
    socket.connect(found.endpoint(), error);
    const ip::address local = error ? ip::address() : socket.local_endpoint(error).address();
    if (!local.is_unspecified()) addresses.push_back(local);
  }
  return addresses;
}

std::string first_interface_address() {
  std::string found = "127.0.0.1";
  ifaddrs* interfaces = nullptr;
  if (::getifaddrs(&interfaces) != 0) return found;
  for (const ifaddrs* one = interfaces; one != nullptr; one = one->ifa_next) {
    if (one->ifa_addr == nullptr || one->ifa_addr->sa_family != AF_INET) continue;
    if ((one->ifa_flags & IFF_UP) == 0 || (one->ifa_flags & IFF_LOOPBACK) != 0) continue;
    sockaddr_in address{};
    std::memcpy(&address, one->ifa_addr, sizeof address);
    found = ip::address_v4(ntohl(address.sin_addr.s_addr)).to_string();
    break;
  }
  ::freeifaddrs(interfaces);
  return found;
}

// IPv4 comes first, as in Consul: a consumer that asks DNS for an A record would otherwise find nothing.
std::string default_node_address(const client::HostPort& server) {
  std::optional<std::string> v6;
  bool is_local_v4 = false;
  for (const ip::address& address : addresses_toward(server)) {
    if (address.is_loopback()) {
      is_local_v4 = is_local_v4 || address.is_v4();
    } else if (address.is_v4()) {
      return address.to_string();
    } else if (!v6) {
      v6 = address.to_string();
    }
  }
  const std::string v4 = first_interface_address();
  return is_local_v4 && v4 != "127.0.0.1" ? v4 : v6.value_or(v4);
}

Status read_node(const shell::Arguments& arguments, AgentOptions& options) {
  std::array<char, 256> host_name{};
  ::gethostname(host_name.data(), host_name.size() - 1);
  NodeInfo& node = options.node;
  node.name = arguments.text("--node", host_name.data());
  node.datacenter = to_lower(arguments.text("--datacenter", "dc1"));
  node.version = PADDOCK_VERSION;
  node.address = arguments.has("--advertise") ? arguments.text("--advertise")
                                              : default_node_address(options.servers.hosts.front());
  const auto is_name = [](const std::string& text) {
    return !text.empty() && text.size() < 256 && std::all_of(text.begin(), text.end(), [](unsigned char c) {
      return std::isalnum(c) != 0 || c == '-' || c == '.' || c == '_';
    });
  };
  boost::system::error_code not_numeric;
  const bool is_unspecified = ip::make_address(node.address, not_numeric).is_unspecified();
  if (not_numeric ? !is_name(node.address) : is_unspecified)
    return make_fault("--advertise: consumers cannot connect to '{}'", node.address);
  if (!is_name(node.name)) return make_fault("--node: '{}' is not a host name", node.name);
  if (!is_name(node.datacenter)) return make_fault("--datacenter: '{}' is not a name", node.datacenter);
  return ok_status();
}

Status read_paths(const shell::Arguments& arguments, AgentOptions& options) {
  options.layout.base = arguments.text("--kv-base", "/consul");
  options.registrar.base = arguments.text("--base", services::kDefaultBasePath);
  for (std::string* path : {&options.layout.base, &options.registrar.base}) {
    if (path->size() > 1 && path->ends_with('/')) path->pop_back();
    if (!is_valid_path(*path) || *path == "/") return make_fault("'{}' is not a znode path below /", *path);
  }
  if (is_at_or_below(options.layout.base, options.registrar.base))
    return make_fault("--kv-base must not be at or below --base");
  const catalog::CatalogPaths paths(options.registrar.base);
  for (const std::string& top : {paths.nodes, paths.known}) {
    if (is_at_or_below(options.layout.base, top))
      return make_fault("--kv-base must not be at or below {}, which everyone may read", top);
  }
  options.registrar.config_directory = arguments.text("--config-dir");
  if (arguments.has("--config-dir") && options.registrar.config_directory.empty())
    return make_fault("--config-dir: the path is empty");
  const std::string& payload = options.registrar.payload = arguments.text("--payload", "null");
  if (arguments.has("--payload")) {
    const auto object = json::read_object("--payload: the value", payload, {.max_bytes = 16 << 10});
    if (!object) return object.fault();
  }
  return ok_status();
}

// With a login, everyone may still read the services and add new ones, as after `paddock service register`.
// Nobody else may add a copy, which would list an address under a service that is closed to them.
void share_catalog(AgentOptions& options) {
  client::ClientOptions& client = options.client;
  if (client.default_acl.empty()) return;
  client.acl_provider = [own = client.default_acl,
                         paths = catalog::CatalogPaths(options.registrar.base)](const std::string& path) {
    std::vector<client::OwnedAcl> acl = own;
    if (is_at_or_below(path, paths.known)) acl.push_back(client::world_acl(client::kPermRead));
    for (const std::string& top : {paths.base, paths.nodes}) {
      if (path == top) acl.push_back(client::world_acl(client::kPermCreate | client::kPermRead));
      if (path != top && is_at_or_below(path, top)) acl.push_back(client::world_acl(client::kPermRead));
    }
    return acl;
  };
}

Result<std::string> data_directory_of(const shell::Arguments& arguments, uint16_t port) {
  const std::string of_systemd = variable("STATE_DIRECTORY");
  std::string path = arguments.text("--data-dir", of_systemd.substr(0, of_systemd.find(':')));
  if (!path.empty()) return path;
  std::string home = variable("XDG_STATE_HOME");
  if (home.empty() && !variable("HOME").empty()) home = variable("HOME") + "/.local/state";
  if (home.empty() || arguments.has("--data-dir")) return make_fault("--data-dir needs a directory");
  return fmt::format("{}/paddock/agent-{}", home, port);
}

// Each blocking query has a connection, and the usual soft limit is 1,024.
void raise_descriptor_limit() {
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) return;
  limit.rlim_cur = std::max(limit.rlim_cur, std::min<rlim_t>(limit.rlim_max, 16384));
  ::setrlimit(RLIMIT_NOFILE, &limit);
}

shell::ExitCode run_command(shell::Shell& shell, const shell::Arguments& arguments) {
  if (shell.options().interactive)
    return shell.wrong_usage("This command runs only from the system's shell, not at the prompt");
  if (shell.options().connection.read_only) return shell.wrong_usage("agent: --read-only is not supported");
  const auto access = shell::program_client(shell.options(), arguments, {client::creator_acl()});
  if (!access) return shell.wrong_usage("agent: " + access.fault().message);
  AgentOptions options;
  options.servers = access->servers;
  options.client = access->options;
  for (const auto read : {read_listener, read_node, read_paths}) {
    if (const Status status = read(arguments, options); !status)
      return shell.wrong_usage("agent: " + status.fault().message);
  }
  share_catalog(options);
  const auto path = data_directory_of(arguments, options.port);
  if (!path) return shell.wrong_usage("agent: " + path.fault().message);
  const auto directory = DataDirectory::open(*path);
  if (!directory) return shell.fail(shell::ExitCode::refused, "agent: " + directory.fault().message);
  options.node.id = (*directory)->node_id();
  raise_descriptor_limit();
  return run_agent(options, **directory);
}

}  // namespace

shell::Family agent_commands() {
  const shell::Command agent{
      .name = "agent",
      .summary = "serve Consul's HTTP API on this host: registration, catalog, keys, sessions and locks",
      .flags =
          {{"--listen", "ADDRESS:PORT", "where to listen (default: 127.0.0.1:8500)"},
           {"--allow-remote", "",
            "allow --listen beyond loopback, and any Host header; the port has no authentication"},
           {"--data-dir", "DIR", "where registrations are kept (default: ~/.local/state/paddock/agent-PORT)"},
           {"--config-dir", "DIR", "load Consul's HCL and JSON service files from here, and again on SIGHUP"},
           {"--node", "NAME", "name of this node (default: the host name)"},
           {"--advertise", "HOST",
            "address of services that give none (default: the one toward the servers)"},
           {"--datacenter", "NAME", "name of the datacenter (default: dc1)"},
           {"--base", "PATH", "the znode above all services (default: /services)"},
           {"--kv-base", "PATH", "the znode above keys and sessions (default: /consul)"},
           {"--payload", "JSON", "Curator payload of the instances, to which tags and metadata are added"},
           shell::kDigestFlag,
           {"--acl", "ACL", "ACL of new znodes (default: auth::cdrwa with --digest, else open)"}},
      .examples = {"paddock -s zk1,zk2,zk3 agent --config-dir /etc/consul.d"},
      .paths = 0,
      .needs_session = false,
      .run = run_command,
  };
  return {"Consul's API", {agent}};
}

}  // namespace paddock::agent
