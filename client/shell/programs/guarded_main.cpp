#include "client/shell/programs/guarded_main.h"

#include <unistd.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <boost/asio/ip/host_name.hpp>
#include <cstdlib>

#include "client/recipes/private_locks.h"
#include "client/shell/output/errors.h"
#include "client/shell/programs/guard.h"
#include "client/shell/programs/program_options.h"
#include "protocol/base/paths.h"

namespace paddock::client::shell {
namespace {

using recipes::Naming;

constexpr const char* kGuardedFooter = R"(
The command finds the fencing token in PADDOCK_FENCE and the path of its znode in PADDOCK_NODE. The token
increases from one holder to the next. SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGUSR1 and SIGUSR2 are forwarded.

The command keeps running while the client reconnects. It and its child processes get SIGTERM, then SIGKILL,
before the session can expire, even if paddock itself is killed or stopped. The session timeout is set by
'paddock --timeout MS'. Every duration may have a unit, as in 500ms, 5s, 10m or 2h.

Exit codes: the command's own; 123 the lock was lost and the command was stopped; 124 the lock was not acquired
within --wait; 125 invalid arguments, no server, or a request was rejected; 127 the command could not be run.)";

// The parsed arguments of `paddock`.
struct GuardedLine {
  std::string kind;
  std::string name;
  GuardOptions guard;
  ClientOptions client;

  bool has_full_path() const { return name.starts_with('/'); }
  // The parent of locks that are given by name.
  std::string directory() const {
    return kind == "elect" ? "/elections" : kind == "semaphore" ? "/semaphores" : "/locks";
  }
};

class UsageWithCommand : public CLI::Formatter {
 public:
  std::string make_usage(const CLI::App*, std::string name) const override {
    return "Usage: " + name + " [OPTIONS] NAME -- COMMAND [ARGUMENTS]\n";
  }
};

Naming naming_of(const std::string& name, const std::string& kind) {
  if (name == "kazoo") return Naming::kazoo;
  if (name == "curator") return Naming::curator;
  if (name == "bridge" && kind == "semaphore") {
    throw CLI::ValidationError(
        "--style", "kazoo and Curator cannot share a semaphore; use kazoo or curator, not bridge");
  }
  if (name == "bridge") return Naming::bridge;
  throw CLI::ValidationError("--style", "'" + name + "' is not kazoo, curator or bridge");
}

std::string host_and_pid() {
  boost::system::error_code ignored;
  return fmt::format("{}:{}", boost::asio::ip::host_name(ignored), ::getpid());
}

bool is_negative_number(const std::string& text) {
  char* end = nullptr;
  return std::strtod(text.c_str(), &end) < 0 && *end == '\0';
}

void declare_guard_options(CLI::App& app, GuardedLine& line) {
  GuardOptions& guard = line.guard;
  app.formatter(std::make_shared<UsageWithCommand>());
  if (line.kind == "semaphore") {
    app.add_option_function<int32_t>(
           "-n,--leases", [&](int32_t count) { guard.leases = count; },
           "maximum number of concurrent holders")
        ->required()
        ->type_name("COUNT")
        ->check(CLI::PositiveNumber.description(""));
  }
  guard.identifier = host_and_pid();
  app.add_option("--id", guard.identifier, "identifier shown to other contenders (default: HOST:PID)");
  add_text_option(app, "--wait", "SECONDS", "maximum time to wait; 0 tries once (default: no limit)",
                  [&](const std::string& text) {
                    if (!is_negative_number(text)) guard.wait_ms = duration_option("--wait", text);
                  });
  add_text_option(app, "--kill-after", "SECONDS",
                  "time between SIGTERM and SIGKILL (default: 5, less if the session timeout requires it)",
                  [&](const std::string& text) {
                    guard.kill_after_ms =
                        is_negative_number(text) ? 0 : duration_option("--kill-after", text);
                  });
  add_text_option(app, "--style", "STYLE",
                  line.kind == "semaphore"
                      ? "znode layout: kazoo (default) or curator"
                      : "znode layout: kazoo (default), curator, or bridge for a lock that both use",
                  [&](const std::string& name) { guard.naming = naming_of(name, line.kind); });
  auto* containers = app.add_flag_callback(
      "--containers", [&] { guard.parents = recipes::Parents::containers; },
      "let the server delete new directories when they are empty (--style curator: only the last one)");
  app.add_flag_callback(
         "--no-containers", [&] { guard.parents = recipes::Parents::persistent; },
         "keep new directories, as kazoo requires (default with the other styles)")
      ->excludes(containers);
  add_acl_option(app, line.client,
                 "ACL of new znodes, as for setAcl (default: auth::cdrwa with --digest, else open)");
  auto* early = app.add_flag_callback(
      "--stop-on-suspension", [&] { guard.policy = StopPolicy::on_suspension; },
      "stop the command as soon as the connection is lost");
  app.add_flag_callback(
         "--through-suspension", [&] { guard.policy = StopPolicy::after_expiry; },
         "stop the command only after the session has expired; it may overlap the next holder")
      ->excludes(early);
  app.footer(kGuardedFooter);
}

std::string summary_of(const std::string& kind) {
  if (kind == "lock") return "Run a command while holding a distributed lock.";
  if (kind == "elect") return "Wait to be elected leader, then run a command.";
  return "Run a command while holding one of a limited number of leases.";
}

// Returns the exit code if the program ends here.
std::optional<int> parse_guarded_line(std::vector<std::string> words, GuardedLine& line) {
  line.kind = words.front();
  const auto dashes = std::find(words.begin(), words.end(), "--");
  if (dashes != words.end()) line.guard.command.assign(dashes + 1, words.end());
  std::vector<std::string> arguments(words.begin() + 1, dashes);

  CLI::App app(summary_of(line.kind), "paddock " + line.kind);
  app.add_option("NAME", line.name, "a name below " + line.directory() + ", or a znode path")
      ->required()
      ->type_name(" ");
  declare_guard_options(app, line);
  add_digest_option(app, line.client);
  std::reverse(arguments.begin(), arguments.end());
  try {
    app.parse(std::move(arguments));
    line.guard.path = line.has_full_path() ? line.name : line.directory() + "/" + line.name;
    if (!is_valid_path(line.guard.path))
      throw CLI::ValidationError("NAME", "'" + line.name + "' is not a valid name or znode path");
    if (line.guard.command.empty()) throw CLI::RequiredError("-- COMMAND");
  } catch (const CLI::ExtrasError& error) {
    print_error(kGuardFailed, fmt::format("{}; put the command after --", error.what()));
    return kGuardFailed;
  } catch (const CLI::ParseError& error) {
    if (error.get_exit_code() == 0) return app.exit(error);  // --help
    print_error(kGuardFailed, fmt::format("{}; see 'paddock {} --help'", error.what(), line.kind));
    return kGuardFailed;
  }
  return std::nullopt;
}

void choose_acls(GuardedLine& line) {
  ClientOptions& client = line.client;
  if (client.default_acl.empty() && !client.credentials.empty()) client.default_acl = {creator_acl()};
  if (!client.default_acl.empty() && !line.has_full_path()) recipes::share_lock_parents(client);
}

}  // namespace

bool is_guarded_command(const std::string& word) {
  return word == "lock" || word == "elect" || word == "semaphore";
}

int guarded_main(const std::string& servers, const ConnectionOptions& connection,
                 std::vector<std::string> words) {
  GuardedLine line;
  if (!connection.digest.empty()) line.client.credentials = {{"digest", connection.digest}};
  if (const auto code = parse_guarded_line(std::move(words), line)) return *code;
  const auto hosts = parse_connect_string(servers);
  if (!hosts) {
    print_error(kGuardFailed, hosts.fault().message);
    return kGuardFailed;
  }
  line.guard.servers = servers;
  line.guard.connection = connection;
  line.guard.is_election = line.kind == "elect";
  line.client.renew_sessions = true;
  line.client.session.timeout_ms = connection.session_timeout_ms;
  line.client.session.login = connection.login;
  line.client.transport = connection.transport;
  choose_acls(line);
  return run_guarded(hosts.value(), line.client, line.guard);
}

}  // namespace paddock::client::shell
