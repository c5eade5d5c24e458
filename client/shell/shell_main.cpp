#include "client/shell/shell_main.h"

#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <new>

#include "client/bench/bench.h"
#include "client/shell/connection_diagnosis.h"
#include "client/shell/help_pages.h"
#include "client/shell/input/conversation.h"
#include "client/shell/input/global_options.h"
#include "client/shell/input/interrupt.h"
#include "client/shell/input/line_completion.h"
#include "client/shell/input/old_forms.h"
#include "client/shell/output/errors.h"
#include "client/shell/output/standard_output.h"
#include "client/shell/programs/guarded_main.h"
#include "client/shell/programs/service_main.h"
#include "client/shell/security.h"
#include "protocol/config/duration.h"
#include "protocol/version/version.h"

namespace paddock::client::shell {
namespace {

constexpr int64_t kCompletionTimeoutMs = 1000;

int fail_usage(std::string_view message) {
  print_error(static_cast<int>(ExitCode::usage), message);
  return static_cast<int>(ExitCode::usage);
}

int print_and_exit(std::string_view text) {
  write_output(text);
  if (flush_output() != Written::in_part) return 0;
  print_error(static_cast<int>(ExitCode::refused), "Standard output cannot be written");
  return static_cast<int>(ExitCode::refused);
}

// Returns the option's value, or else the variable's, or else an empty string.
std::string option_or_variable(const Invocation& invocation, std::string_view option, const char* variable) {
  if (invocation.has(option)) return invocation.text(option);
  const char* value = std::getenv(variable);
  return value == nullptr ? "" : value;
}

Result<Format> output_format(const Invocation& invocation) {
  const std::string name = option_or_variable(invocation, "--output", "PADDOCK_OUTPUT");
  if (name.empty() || name == "plain") return Format::plain;
  if (name == "json") return Format::json;
  if (name == "table") return Format::table;
  return make_fault("--output: '{}' is not plain, json or table", name);
}

// Chooses the format of the error about a command line that cannot be parsed.
Format guess_output_format(const std::vector<std::string>& arguments) {
  for (size_t i = 0; i < arguments.size(); ++i) {
    const bool follows_option = i > 0 && (arguments[i - 1] == "-o" || arguments[i - 1] == "--output");
    if (follows_option) return arguments[i] == "json" ? Format::json : Format::plain;
    if (arguments[i] == "--output=json" || arguments[i] == "-ojson") return Format::json;
  }
  const auto format = output_format({});
  return format ? *format : Format::plain;
}

// These two leave `target` unchanged if the option was not given.
Status read_size(const Invocation& invocation, std::string_view option, size_t& target) {
  if (!invocation.has(option)) return ok_status();
  const std::string text = invocation.text(option);
  char* end = nullptr;
  const double value = std::strtod(text.c_str(), &end);
  if (*end != '\0' || !(value >= 1)) return make_fault("{} needs a positive number, not '{}'", option, text);
  target = static_cast<size_t>(std::min<double>(value, INT32_MAX));
  return ok_status();
}

template <class T>
Status read_duration(const Invocation& invocation, std::string_view option, const config::DurationRule& rule,
                     T& target_ms) {
  if (!invocation.has(option)) return ok_status();
  const auto ms = config::parse_duration(option, invocation.text(option), rule);
  if (!ms) return ms.fault();
  target_ms = static_cast<T>(std::min<int64_t>(*ms, INT32_MAX));
  return ok_status();
}

Status apply_security(const Security& security, ShellOptions& options) {
  const auto wanted = security.completed();
  if (!wanted) return wanted.fault();
  const auto warn = [](const std::string& warning) { print_notice("warning: " + warning); };
  auto transport = wanted->tls ? make_tls_transport(wanted->options, warn) : MakeTransport();
  if (!transport) return transport.fault();
  auto login = wanted->login(print_notice);
  if (!login) return login.fault();
  options.tls = wanted->options;
  options.connection.transport = std::move(*transport);
  options.connection.login = std::move(*login);
  return ok_status();
}

Result<ShellOptions> shell_options_of(const Invocation& invocation) {
  ShellOptions options;
  if (std::string servers = option_or_variable(invocation, "--server", "PADDOCK_SERVER"); !servers.empty()) {
    options.servers = std::move(servers);
    options.servers_given = true;
  }
  if (const auto remark = renew_servers(options.servers)) print_notice(*remark);
  options.connection.read_only = invocation.has("--read-only");
  options.connection.has_own_timeout = invocation.has("--timeout");
  options.zkcli_paths = invocation.has("--zkcli");
  for (const GivenOption& given : invocation.options) {
    if (given.option->name == "--digest") {
      if (const Status set = options.set_digest(given.value); !set) return set.fault();
      continue;
    }
    if (!given.option->security) continue;
    options.connection.security_words.emplace_back(given.option->name);
    if (!given.value.empty()) options.connection.security_words.push_back(given.value);
  }
  for (const Status& status :
       {read_duration(invocation, "--connect-timeout", {.min_ms = 1}, options.connection.connect_timeout_ms),
        read_duration(invocation, "--timeout", {.bare_unit_ms = 1, .min_ms = 1},
                      options.connection.session_timeout_ms),
        read_size(invocation, "--max-data", options.max_data),
        apply_security(Security::of(invocation), options)}) {
    if (!status) return status.fault();
  }
  return options;
}

Output standard_output(Format format) {
  return {format, wants_colours(STDOUT_FILENO), write_output};
}

int run_bench(const Invocation& invocation, const ShellOptions& options, Format format) {
  if (Security::of(invocation).logs_in()) return fail_usage("bench: SASL logins are not supported");
  const auto is_digest = [](const std::string& word) { return word.starts_with("--digest"); };
  if (invocation.has("--digest") || std::ranges::any_of(invocation.command, is_digest))
    return fail_usage("bench: digest logins are not supported");
  const auto tls = options.connection.transport ? std::optional(options.tls) : std::nullopt;
  Output out = standard_output(format);
  const int code =
      bench::bench_main(options.servers_given ? options.servers : "", tls,
                        {invocation.command.begin() + 1, invocation.command.end()},
                        [&](std::string_view text, const Json& document) { out.show(text, document); });
  const auto servers = parse_connect_string(options.servers);
  const bool names_own_servers = std::ranges::any_of(invocation.command, [](const std::string& word) {
    return word.starts_with("-s") || word.starts_with("--server");
  });
  if (code != static_cast<int>(ExitCode::unreachable) || !servers || names_own_servers) return code;
  print_diagnoses(servers->hosts, options.connection);
  return code;
}

ExitCode run_shell(const Invocation& invocation, ShellOptions options, Format format) {
  interrupt::install();
  const std::vector<std::string> scripts = invocation.all("--command");
  options.interactive =
      scripts.empty() && invocation.command.empty() && ::isatty(STDIN_FILENO) && ::isatty(STDOUT_FILENO);
  options.single_command = !invocation.command.empty();
  Output out = standard_output(format);
  Notices notices;
  Shell shell(std::move(options), out, notices);
  const ScriptOptions script_options{invocation.has("--stop")};
  if (!scripts.empty()) return run_scripts(shell, scripts, script_options);
  if (!invocation.command.empty()) return run_command(shell, invocation.command);
  return shell.options().interactive ? run_prompt(shell, notices) : run_input(shell, script_options);
}

std::vector<std::string> children_for_completion(const Invocation& invocation, const std::string& path) {
  auto options = shell_options_of(invocation);
  if (!options) return {};
  options->connection.connect_timeout_ms = kCompletionTimeoutMs;
  Output out = standard_output(Format::plain);
  Notices notices;
  Shell shell(std::move(*options), out, notices);
  return shell.ensure_session() == ExitCode::ok ? shell.children_of(path) : std::vector<std::string>();
}

int print_completion(std::vector<std::string> words) {
  const LineCompletion completion = complete_invocation(std::move(words), children_for_completion);
  std::string text = completion.action + '\n';
  for (const std::string& candidate : completion.candidates) text += candidate + '\n';
  return print_and_exit(text);
}

int run_invocation(const Invocation& invocation) {
  if (invocation.has("--help")) return print_and_exit(program_help());
  if (invocation.has("--version")) return print_and_exit(fmt::format("paddock {}\n", build_version()));
  const auto format = output_format(invocation);
  if (!format) return fail_usage(format.fault().message);
  set_error_format(*format);
  auto options = shell_options_of(invocation);
  if (!options) return fail_usage(options.fault().message);
  const std::string name = invocation.command.empty() ? "" : invocation.command.front();
  if (name == "bench") return run_bench(invocation, *options, *format);
  if (is_guarded_command(name))
    return guarded_main(options->servers, options->connection, invocation.command);
  if (name == "service") return service_main(options->servers, options->connection, invocation.command, *format);
  // Apache's zkCli has no option -s, so `create /a -s host:80` is unambiguous there.
  const Status placed =
      options->zkcli_paths ? ok_status() : check_server_option_placement(invocation.command);
  if (!placed) return fail_usage(placed.fault().message);
  return static_cast<int>(run_shell(invocation, std::move(*options), *format));
}

}  // namespace

int shell_main(std::vector<std::string> arguments) {
  // The session must still be closed when the reader of the output exits early.
  std::signal(SIGPIPE, SIG_IGN);
  // These two are for the completion scripts and the installation.
  if (!arguments.empty() && arguments.front() == "--complete") {
    return print_completion({arguments.begin() + 1, arguments.end()});
  }
  if (arguments == std::vector<std::string>{"--manual-sections"}) return print_and_exit(manual_sections());
  const auto invocation = split_invocation(arguments);
  if (!invocation) {
    set_error_format(guess_output_format(arguments));
    return fail_usage(invocation.fault().message);
  }
  try {
    return run_invocation(*invocation);
  } catch (const std::bad_alloc&) {
    print_error(static_cast<int>(ExitCode::refused),
                "Out of memory: the input or the subtree is too large for the memory limit of this process");
    return static_cast<int>(ExitCode::refused);
  }
}

}  // namespace paddock::client::shell
