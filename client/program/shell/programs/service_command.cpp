// The command `service`: register (service_agent.h), list, show and watch (service_listing.h).
#include <algorithm>
#include <boost/asio/ip/address.hpp>
#include <cctype>

#include "client/program/shell/programs/commands.h"
#include "client/program/shell/programs/guard.h"
#include "client/program/shell/programs/service_agent.h"
#include "client/program/shell/programs/service_listing.h"
#include "client/recipes/naming.h"
#include "protocol/base/host_port.h"
#include "protocol/base/paths.h"
#include "protocol/base/text.h"
#include "protocol/base/utf8.h"
#include "protocol/services/service_record.h"

namespace paddock::client::shell {
namespace {

constexpr const char* kRegisterDetails =
    R"(A DURATION is a number of seconds, or has a unit: 500ms, 5s, 10m, 2h.
register runs until SIGINT, SIGTERM or SIGQUIT, or until COMMAND exits. It removes the instance before it stops
COMMAND. SIGHUP, SIGUSR1 and SIGUSR2 are forwarded to COMMAND. Its session timeout is 10 s by default.

Exit codes: the command's own, or 0 without a command; 125 invalid arguments, no server, or the registration was
rejected; 127 the command could not be run.)";

constexpr FlagSpec kServiceBaseFlag{"--base", "PATH", "the znode above all services (default: /services)",
                                    "--base-path"};

// Its results are valid only if status() is ok.
class ServiceFlags : public cli::FlagReader {
 public:
  explicit ServiceFlags(const Arguments& arguments) : FlagReader(arguments), given_(arguments) {
    if (given_.count() > 0) require_node_name("NAME", given_.at(0));
  }

  std::string base() {
    std::string path = given_.text("--base", services::kDefaultBasePath);
    if (path.size() > 1 && path.ends_with('/')) path.pop_back();
    if (!is_valid_path(path)) fail("--base: '" + path + "' is not a valid znode path");
    return path;
  }

  recipes::ServiceInstance instance() {
    const std::string host = address();
    const int32_t port = integer("--port", 1, UINT16_MAX, 1, 10);
    auto made = recipes::make_service_instance(given_.at(0), host, port);
    made.id = given_.text("--id", join_host_port(host, port));
    require_node_name("--id", made.id);
    for (const std::string& tag : given_.all("--tag")) require_text("--tag", tag);
    std::map<std::string, std::string> metadata;
    for (const std::string& entry : given_.all("--meta")) {
      require_text("--meta", entry);
      const auto [key, value] = split_entry("--meta", entry, '=');
      metadata[key] = value;
    }
    if (!status()) return made;
    const auto payload =
        recipes::tagged_payload(given_.all("--tag"), metadata, given_.text("--payload", "null"));
    if (!payload) fail("--payload: expected JSON; with --tag or --meta, a JSON object");
    if (payload) made.payload = *payload;
    const auto record = services::parse_service_record(recipes::format_instance(made).value_or(""));
    if (!record) fail("the instance is not valid: " + record.fault().message);
    return made;
  }

  std::vector<recipes::HealthCheck> checks() {
    constexpr int32_t kMostAttempts = 1'000'000;
    using std::chrono::milliseconds;
    recipes::HealthCheck check;
    check.interval = milliseconds(duration_ms("--check-interval", check.interval.count(), {.min_ms = 10}));
    check.timeout = milliseconds(duration_ms("--check-timeout", check.timeout.count(), {.min_ms = 10}));
    check.successes = integer("--check-successes", 1, kMostAttempts, check.successes, 10);
    check.failures = integer("--check-failures", 1, kMostAttempts, check.failures, 10);
    std::vector<recipes::HealthCheck> all;
    const auto add = [&](const std::string& flag, const Result<recipes::HealthCheck>& made) {
      if (!made) return fail(flag + ": " + made.fault().message);
      check.name = made->name;
      check.probe = made->probe;
      all.push_back(check);
    };
    recipes::HttpCheckOptions http;
    http.tls.trusted.location = given_.text("--check-ca");
    for (const std::string& header : given_.all("--check-header")) {
      const auto [name, value] = split_entry("--check-header", header, ':');
      http.headers.emplace_back(name, trim(value));
    }
    if (!given_.has("--check-http") && (!http.headers.empty() || !http.tls.trusted.location.empty()))
      fail("--check-header and --check-ca require --check-http");
    for (const std::string& url : given_.all("--check-http"))
      add("--check-http", recipes::http_check(url, http));
    for (const std::string& port : given_.all("--check-tcp")) add("--check-tcp", recipes::tcp_check(port));
    for (const std::string& command : given_.all("--check-command")) {
      // An unset shell variable must not become a check that always passes.
      if (trim(command).empty()) fail("--check-command: the command is empty");
      add("--check-command", recipes::command_check({"/bin/sh", "-c", command}));
    }
    return all;
  }

 private:
  void require_node_name(const std::string& flag, const std::string& name) {
    if (name.empty() || name.find('/') != std::string::npos || !is_valid_path("/" + name))
      fail(flag + ": '" + name + "' is not a valid znode name");
  }

  // JSON would silently replace bytes that are not UTF-8.
  void require_text(const std::string& flag, const std::string& text) {
    if (text.empty()) fail(flag + ": the value is empty");
    if (!is_utf8(text)) fail(flag + ": the value is not valid UTF-8");
  }

  std::pair<std::string, std::string> split_entry(const char* flag, const std::string& entry,
                                                  char separator) {
    const size_t at = entry.find(separator);
    if (at == 0 || at == std::string::npos)
      fail(fmt::format("{}: expected a name, '{}' and a value", flag, separator));
    return {entry.substr(0, at), entry.substr(at + 1)};
  }

  std::string address() {
    const std::string text = given_.text("--address");
    std::string host = text.starts_with('[') && text.ends_with(']') ? text.substr(1, text.size() - 2) : text;
    boost::system::error_code not_numeric;
    if (boost::asio::ip::make_address(host, not_numeric).is_unspecified() && !not_numeric)
      fail("--address: consumers cannot connect to " + host);
    const auto fits = [](unsigned char c) {
      return std::isalnum(c) != 0 || c == '-' || c == '.' || c == '_';
    };
    const bool is_name =
        std::ranges::all_of(host, fits) && host.find_first_not_of("0123456789.") != host.npos;
    if (not_numeric && !is_name) fail("--address: '" + text + "' is not an IP address or a host name");
    return host;
  }

  const Arguments& given_;
};

ExitCode run_register(Shell& shell, const Arguments& arguments) {
  ServiceFlags flags(arguments);
  ServiceAgentOptions agent{shell.options().servers,
                            shell.options().connection,
                            flags.base(),
                            flags.instance(),
                            flags.checks(),
                            arguments.child.value_or(std::vector<std::string>())};
  agent.drain_ms = flags.duration_ms("--drain", agent.drain_ms);
  agent.kill_after_ms = flags.duration_ms("--kill-after", agent.kill_after_ms);
  agent.starts_unregistered = arguments.has("--start-unregistered");
  // The discovery ports show only what everyone may read, and every user creates services below the base.
  auto client = program_client(shell.options(), arguments, {creator_acl(), world_acl(kPermRead)});
  if (!client) flags.fail(client.fault().message);
  if (!flags.status()) return shell.fail(ExitCode{kGuardFailed}, flags.status().fault().message);
  ClientOptions& options = client->options;
  if (std::vector<OwnedAcl> shared = options.default_acl; !shared.empty()) {
    shared.push_back(world_acl(kPermCreate | kPermRead));
    options.acl_provider = [shared, base = agent.base](const std::string& path) {
      return path == base ? shared : std::vector<OwnedAcl>();
    };
  }
  options.session.read_only = false;
  if (!agent.connection.has_own_timeout) options.session.timeout_ms = services::kPresenceTimeoutMs;
  return ExitCode{run_service_agent(client->servers, options, agent)};
}

template <auto Query>
ExitCode run_service_query(Shell& shell, const Arguments& arguments) {
  ServiceFlags flags(arguments);
  ServiceQuery query{
      shell.options().servers, shell.options().connection, flags.base(), {}, shell.out().format()};
  if (arguments.count() > 0) query.name = arguments.at(0);
  const auto client = flags.status() ? program_client(shell.options(), arguments) : flags.status().fault();
  return client ? Query(client->servers, client->options, query) : shell.wrong_usage(client.fault().message);
}

Command service_entry(std::string_view name, std::string_view parameters, std::string_view summary,
                      decltype(Command::run) run) {
  return {.name = name,
          .parameters = parameters,
          .summary = summary,
          .flags = {kServiceBaseFlag, kDigestFlag},
          .least = parameters.starts_with("NAME") ? 1U : 0U,
          .most = parameters.empty() ? 0U : 1U,
          .paths = 0,
          .needs_session = false,
          .run = run,
          .is_program = true};
}

Command register_entry() {
  using cli::kRepeated, cli::kRequired;
  Command command =
      service_entry("service register", "NAME [-- COMMAND]",
                    "keep an instance registered, and enabled while its checks pass", run_register);
  command.flags = {
      {"--address", "HOST", "IP address or host name at which consumers reach the instance", "", kRequired},
      {"--port", "PORT", "port of the instance", "", kRequired},
      {"--id", "ID", "identifier of the instance (default: ADDRESS:PORT)"},
      {"--tag", "TAG", "a tag", "", kRepeated},
      {"--meta", "KEY=VALUE", "an entry of the metadata", "", kRepeated},
      {"--payload", "JSON", "Curator payload, to which tags and metadata are added"},
      {"--check-http", "URL", "check that GET returns a status from 200 to 299", "", kRepeated},
      {"--check-tcp", "HOST:PORT", "check that the port accepts a connection", "", kRepeated},
      {"--check-command", "COMMAND", "check that 'sh -c COMMAND' exits with 0", "", kRepeated},
      {"--check-header", "'NAME: VALUE'", "a header for the HTTP checks", "", kRepeated},
      {"--check-ca", "FILE", "certificates that HTTPS checks trust (default: the system's)"},
      {"--check-interval", "DURATION", "time between checks (default: 2s)", "--interval"},
      {"--check-timeout", "DURATION", "time after which a check fails (default: 5s)"},
      {"--check-successes", "COUNT", "consecutive successes that enable it (default: 1)", "--successes"},
      {"--check-failures", "COUNT", "consecutive failures that disable it (default: 2)", "--failures"},
      {"--drain", "DURATION", "time between removing the instance and stopping COMMAND (default: 0)"},
      {"--kill-after", "DURATION", "time between SIGTERM and SIGKILL (default: 10s)"},
      {"--start-unregistered", "", "start COMMAND at once, and register whenever a server responds"},
      {"--acl", "ACL", "ACL of new znodes (default: auth::cdrwa,world:anyone:r with --digest, else open)"},
      kServiceBaseFlag,
      kDigestFlag};
  command.child = cli::Child::optional;
  command.usage_code = kGuardFailed;
  command.details = kRegisterDetails;
  return command;
}

}  // namespace

Command service_command() {
  static const std::vector<Command> subcommands = {
      register_entry(),
      service_entry("service list", "", "list the services and count their instances",
                    run_service_query<list_services>),
      service_entry("service show", "NAME", "show the instances of a service; exit with 1 if there is none",
                    run_service_query<show_service>),
      service_entry("service watch", "[NAME]", "print the instances, and then every change",
                    run_service_query<watch_services>)};
  return {
      .name = "service",
      .parameters = "register|list|show|watch",
      .summary = "register a service with health checks, or look services up",
      .examples = {"paddock service register web --address 10.0.0.7 --port 8080 --check-tcp 127.0.0.1:8080",
                   "paddock service show web"},
      .paths = 0,
      .needs_session = false,
      .is_program = true,
      .subcommands = &subcommands};
}

}  // namespace paddock::client::shell
