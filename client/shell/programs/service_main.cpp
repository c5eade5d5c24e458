#include "client/shell/programs/service_main.h"

#include <algorithm>
#include <boost/asio/ip/address.hpp>
#include <cctype>

#include "client/recipes/naming.h"
#include "client/shell/input/suggestion.h"
#include "client/shell/output/errors.h"
#include "client/shell/programs/guard.h"
#include "client/shell/programs/program_options.h"
#include "client/shell/programs/service_agent.h"
#include "client/shell/programs/service_listing.h"
#include "protocol/base/host_port.h"
#include "protocol/base/paths.h"
#include "protocol/base/text.h"
#include "protocol/services/service_record.h"

namespace paddock::client::shell {
namespace {

constexpr const char* kServiceFooter = R"(
A DURATION is a number of seconds, or has a unit: 500ms, 5s, 10m, 2h. The global options, such as --server
and --timeout for the session timeout, come before 'service'. With '-o json', list, show and watch print one
JSON object for each row.

register runs until SIGINT, SIGTERM or SIGQUIT, or until COMMAND exits. It removes the instance before it stops
COMMAND. SIGHUP, SIGUSR1 and SIGUSR2 are forwarded to COMMAND. Its session timeout is 10 s by default.

Exit codes of register: the command's own, or 0 without a command; 125 invalid arguments, no server, or the
registration was rejected; 127 the command could not be run.
Exit codes of the others: 0 success; 1 show found no instance; 2 invalid arguments; 3 no server; 4 permission
denied.)";

// The parsed arguments of `paddock service`.
struct ServiceLine {
  std::string action;
  ServiceQuery query;
  ServiceAgentOptions agent;
  ClientOptions client;

  std::string address;
  int32_t port = 0;
  std::optional<std::string> id;
  std::vector<std::string> tags;
  std::vector<std::string> metadata;
  std::string payload = "null";

  std::vector<std::string> urls;
  std::vector<std::string> headers;
  std::vector<std::string> addresses;
  std::vector<std::string> commands;
  std::string ca_file;
  recipes::HealthCheck schedule;  // without a probe

  int usage_code() const { return action == "register" ? kGuardFailed : static_cast<int>(ExitCode::usage); }
};

int32_t count_option(const char* option, const std::string& text, int32_t most) {
  const int64_t number = paddock::parse_number(std::string_view(text)).value_or(0);
  if (number < 1 || number > most)
    throw CLI::ValidationError(option, fmt::format("'{}' is not a number from 1 to {}", text, most));
  return static_cast<int32_t>(number);
}

// Each occurrence takes exactly one word, so that NAME may follow it.
void add_repeated_option(CLI::App& app, const char* name, const char* value, const char* help,
                         std::vector<std::string>& values) {
  add_text_option(app, name, value, help, [&values](const std::string& text) {
    values.push_back(text);
  })->trigger_on_parse();
}

void declare_check_options(CLI::App& app, ServiceLine& line) {
  // Static, because the callbacks run after this function has returned.
  static constexpr config::DurationRule kCheckTime{.min_ms = 10};
  static constexpr int32_t kMostAttempts = 1'000'000;
  recipes::HealthCheck& schedule = line.schedule;
  add_repeated_option(app, "--check-http", "URL", "check that GET returns a status from 200 to 299",
                      line.urls);
  add_repeated_option(app, "--check-tcp", "HOST:PORT", "check that the port accepts a connection",
                      line.addresses);
  add_repeated_option(app, "--check-command", "COMMAND", "check that 'sh -c COMMAND' exits with 0",
                      line.commands);
  add_repeated_option(app, "--check-header", "'NAME: VALUE'", "a header for the HTTP checks", line.headers);
  app.add_option("--check-ca", line.ca_file, "certificates that HTTPS checks trust (default: the system's)")
      ->type_name("FILE");
  add_text_option(app, "--check-interval,--interval", "DURATION", "time between checks (default: 2s)",
                  [&](const std::string& text) {
                    schedule.interval =
                        std::chrono::milliseconds(duration_option("--check-interval", text, kCheckTime));
                  });
  add_text_option(app, "--check-timeout", "DURATION", "time after which a check fails (default: 5s)",
                  [&](const std::string& text) {
                    schedule.timeout =
                        std::chrono::milliseconds(duration_option("--check-timeout", text, kCheckTime));
                  });
  add_text_option(app, "--check-successes,--successes", "COUNT",
                  "consecutive successes that enable the instance (default: 1)",
                  [&](const std::string& text) {
                    schedule.successes = count_option("--check-successes", text, kMostAttempts);
                  });
  add_text_option(app, "--check-failures,--failures", "COUNT",
                  "consecutive failures that disable the instance (default: 2)",
                  [&](const std::string& text) {
                    schedule.failures = count_option("--check-failures", text, kMostAttempts);
                  });
}

void declare_register_options(CLI::App& app, ServiceLine& line) {
  app.add_option("--address", line.address, "IP address or host name at which consumers reach the instance")
      ->required()
      ->type_name("HOST");
  add_text_option(app, "--port", "PORT", "port of the instance", [&](const std::string& text) {
    line.port = count_option("--port", text, UINT16_MAX);
  })->required();
  add_text_option(app, "--id", "ID", "identifier of the instance (default: ADDRESS:PORT)",
                  [&](const std::string& id) { line.id = id; });
  add_repeated_option(app, "--tag", "TAG", "a tag; may be repeated, like --meta and the checks", line.tags);
  add_repeated_option(app, "--meta", "KEY=VALUE", "an entry of the metadata", line.metadata);
  app.add_option("--payload", line.payload, "Curator payload, to which tags and metadata are added")
      ->type_name("JSON");
  declare_check_options(app, line);
  add_text_option(app, "--drain", "DURATION",
                  "time between removing the instance and stopping COMMAND (default: 0)",
                  [&](const std::string& text) { line.agent.drain_ms = duration_option("--drain", text); });
  add_text_option(
      app, "--kill-after", "DURATION", "time between SIGTERM and SIGKILL (default: 10s)",
      [&](const std::string& text) { line.agent.kill_after_ms = duration_option("--kill-after", text); });
  app.add_flag("--start-unregistered", line.agent.starts_unregistered,
               "start COMMAND at once, and register whenever a server responds");
  add_acl_option(app, line.client,
                 "ACL of new znodes (default: auth::cdrwa,world:anyone:r with --digest, else open)");
}

void declare_service_actions(CLI::App& app, ServiceLine& line) {
  const auto add_action = [&](const char* name, const char* summary) -> CLI::App& {
    CLI::App& action = *app.add_subcommand(name, summary);
    action
        .add_option("--base,--base-path", line.query.base,
                    "the znode above all services (default: /services)")
        ->type_name("PATH");
    add_digest_option(action, line.client);
    return action;
  };
  const auto add_name = [&](CLI::App& action, const char* help) {
    return add_text_option(action, "NAME", " ", help,
                           [&](const std::string& name) { line.query.name = name; });
  };
  app.footer(kServiceFooter);
  CLI::App& registering = add_action(
      "register",
      "Keep an instance registered, and enabled while its checks pass: register NAME [-- COMMAND]");
  add_name(registering, "name of the service")->required();
  declare_register_options(registering, line);
  add_action("list", "List the services and count their instances.");
  add_name(add_action("show", "Show the instances of a service."), "name of the service")->required();
  add_name(add_action("watch", "Print the instances, and then every change."),
           "name of the service (default: all)");
}

void require_node_name(const char* option, const std::string& name) {
  if (name.empty() || name.find('/') != std::string::npos || !is_valid_path("/" + name))
    throw CLI::ValidationError(option, "'" + name + "' is not a valid znode name");
}

std::string instance_address(const std::string& text) {
  const bool has_brackets = text.starts_with('[') && text.ends_with(']');
  std::string host = has_brackets ? text.substr(1, text.size() - 2) : text;
  boost::system::error_code not_numeric;
  if (boost::asio::ip::make_address(host, not_numeric).is_unspecified() && !not_numeric)
    throw CLI::ValidationError("--address", "consumers cannot connect to " + host);
  const auto fits_name = [](unsigned char c) {
    return std::isalnum(c) != 0 || c == '-' || c == '.' || c == '_';
  };
  const bool is_name = std::all_of(host.begin(), host.end(), fits_name) &&
                       host.find_first_not_of("0123456789.") != std::string::npos;
  if (not_numeric && !is_name)
    throw CLI::ValidationError("--address", "'" + text + "' is not an IP address or a host name");
  return host;
}

std::pair<std::string, std::string> split_option_entry(const char* option, const std::string& entry,
                                                       char separator) {
  const size_t at = entry.find(separator);
  if (at == 0 || at == std::string::npos)
    throw CLI::ValidationError(option, fmt::format("expected a name, '{}' and a value", separator));
  return {entry.substr(0, at), entry.substr(at + 1)};
}

// JSON would silently replace bytes that are not UTF-8.
void require_utf8(const char* option, const std::string& text) {
  if (Json::parse(recipes::json_text(text)).get<std::string>() != text)
    throw CLI::ValidationError(option, "the value is not valid UTF-8");
}

recipes::ServiceInstance requested_instance(const ServiceLine& line) {
  auto instance = recipes::make_service_instance(*line.query.name, instance_address(line.address), line.port);
  instance.id = line.id.value_or(join_host_port(*instance.address, line.port));
  require_node_name("--id", instance.id);
  for (const std::string& tag : line.tags) {
    if (tag.empty()) throw CLI::ValidationError("--tag", "the tag is empty");
    require_utf8("--tag", tag);
  }
  std::map<std::string, std::string> metadata;
  for (const std::string& entry : line.metadata) {
    require_utf8("--meta", entry);
    auto [key, value] = split_option_entry("--meta", entry, '=');
    metadata[key] = std::move(value);
  }
  auto payload = recipes::tagged_payload(line.tags, metadata, line.payload);
  if (!payload) throw CLI::ValidationError("--payload", "expected JSON; with --tag or --meta, a JSON object");
  instance.payload = std::move(*payload);
  const auto record = services::parse_service_record(recipes::format_instance(instance).value_or(""));
  if (!record) throw CLI::ValidationError("the instance is not valid", record.fault().message);
  return instance;
}

std::vector<recipes::HealthCheck> requested_checks(const ServiceLine& line) {
  std::vector<recipes::HealthCheck> checks;
  const auto add = [&](const char* option, const Result<recipes::HealthCheck>& made) {
    if (!made) throw CLI::ValidationError(option, made.fault().message);
    checks.push_back(line.schedule);
    checks.back().name = made->name;
    checks.back().probe = made->probe;
  };
  recipes::HttpCheckOptions http;
  http.tls.trusted.location = line.ca_file;
  for (const std::string& header : line.headers) {
    const auto [name, value] = split_option_entry("--check-header", header, ':');
    http.headers.emplace_back(name, trim(value));
  }
  if (line.urls.empty() && (!line.headers.empty() || !line.ca_file.empty()))
    throw CLI::ValidationError("--check-header and --check-ca require --check-http");
  for (const std::string& url : line.urls) add("--check-http", recipes::http_check(url, http));
  for (const std::string& address : line.addresses) add("--check-tcp", recipes::tcp_check(address));
  for (const std::string& command : line.commands) {
    // An unset shell variable must not become a check that always passes.
    if (trim(command).empty()) throw CLI::ValidationError("--check-command", "the command is empty");
    add("--check-command", recipes::command_check({"/bin/sh", "-c", command}));
  }
  return checks;
}

// The discovery ports show only what everyone may read, and every user creates services below the base.
void choose_service_acls(ClientOptions& client, const std::string& base) {
  if (client.default_acl.empty() && !client.credentials.empty())
    client.default_acl = {creator_acl(), world_acl(kPermRead)};
  if (client.default_acl.empty()) return;
  std::vector<OwnedAcl> shared = client.default_acl;
  shared.push_back(world_acl(kPermCreate | kPermRead));
  client.acl_provider = [shared, base](const std::string& path) {
    return path == base ? shared : std::vector<OwnedAcl>();
  };
}

void complete_service_line(ServiceLine& line, bool has_dashes) {
  std::string& base = line.query.base;
  if (base.size() > 1 && base.ends_with('/')) base.pop_back();
  if (!is_valid_path(base)) throw CLI::ValidationError("--base", "'" + base + "' is not a valid znode path");
  if (line.query.name) require_node_name("NAME", *line.query.name);
  if (line.action != "register") return;
  if (has_dashes && line.agent.command.empty()) throw CLI::ValidationError("a command must follow --");
  line.agent.base = base;
  line.agent.instance = requested_instance(line);
  line.agent.checks = requested_checks(line);
  choose_service_acls(line.client, base);
}

// Returns the exit code if the program ends here.
std::optional<int> parse_service_line(std::vector<std::string> words, ServiceLine& line) {
  const std::vector<std::string_view> actions = {"register", "list", "show", "watch"};
  line.action = words.size() > 1 ? words[1] : "";
  line.query.base = services::kDefaultBasePath;
  const auto dashes = line.action == "register" ? std::find(words.begin(), words.end(), "--") : words.end();
  if (dashes != words.end()) line.agent.command.assign(dashes + 1, words.end());
  std::vector<std::string> arguments(words.begin() + 1, dashes);
  std::reverse(arguments.begin(), arguments.end());

  CLI::App app("Register service instances with health checks, and look them up.", "paddock service");
  app.require_subcommand(0, 1);
  declare_service_actions(app, line);
  const bool is_action = std::find(actions.begin(), actions.end(), line.action) != actions.end();
  if (line.action == "--help" || line.action == "-h") return app.exit(CLI::CallForAllHelp());
  try {
    if (!is_action) {
      throw CLI::ValidationError("expected register, list, show or watch" +
                                 did_you_mean(closest_names(line.action, actions)));
    }
    app.parse(std::move(arguments));
    complete_service_line(line, dashes != words.end());
  } catch (const CLI::ParseError& error) {
    if (error.get_exit_code() == 0) return app.exit(error);  // --help
    print_error(line.usage_code(), fmt::format("{}; see 'paddock service --help'", error.what()));
    return line.usage_code();
  }
  return std::nullopt;
}

}  // namespace

int service_main(const std::string& servers, const ConnectionOptions& connection,
                 std::vector<std::string> words, Format format) {
  ServiceLine line;
  if (!connection.digest.empty()) line.client.credentials = {{"digest", connection.digest}};
  if (const auto code = parse_service_line(std::move(words), line)) return *code;
  const auto hosts = parse_connect_string(servers);
  if (!hosts) {
    print_error(line.usage_code(), hosts.fault().message);
    return line.usage_code();
  }
  line.client.renew_sessions = true;
  line.client.session.timeout_ms = connection.session_timeout_ms;
  line.client.session.login = connection.login;
  line.client.transport = connection.transport;
  if (line.action == "register") {
    if (!connection.has_own_timeout) line.client.session.timeout_ms = services::kPresenceTimeoutMs;
    line.agent.servers = servers;
    line.agent.connection = connection;
    return run_service_agent(*hosts, line.client, line.agent);
  }
  line.client.session.read_only = connection.read_only;
  line.query.servers = servers;
  line.query.connection = connection;
  line.query.format = format;
  const auto run = line.action == "list"   ? list_services
                   : line.action == "show" ? show_service
                                           : watch_services;
  return static_cast<int>(run(*hosts, line.client, line.query));
}

}  // namespace paddock::client::shell
