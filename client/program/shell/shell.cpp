#include "client/program/shell/shell.h"

#include <algorithm>
#include <cstdio>
#include <filesystem>

#include "client/cli/help.h"
#include "client/cli/suggestion.h"
#include "client/program/shell/ensemble/four_letter.h"
#include "client/program/shell/ensemble/survey.h"
#include "client/program/shell/input/interrupt.h"
#include "client/program/shell/input/working_path.h"
#include "client/program/shell/output/errors.h"
#include "client/program/shell/output/standard_output.h"
#include "client/program/shell/output/text_forms.h"
#include "client/program/shell/server_conflict.h"
#include "client/program/shell/trees/etcd_paths.h"

namespace paddock::client::shell {
namespace {

// The size of a request, without its path and data, when it has one ACL entry.
constexpr size_t kRequestOverhead = 64;
constexpr size_t kDefaultMaxRequest = 0xfffff;
// A lost connection after a smaller request has another cause.
constexpr size_t kSmallestRequestLimit = 512;

std::string large_response_text(std::string_view path, const Outcome<Stat>& stat) {
  const bool is_list = stat && stat.value.num_children > 0;
  return fmt::format(
      "The response for {}{} is too large. Raise paddock.maxAnswerBytes on the server (at most 1 GiB)",
      path, is_list ? fmt::format(", which has {} children,", stat.value.num_children) : "");
}

}  // namespace

void ShellOptions::inherit_chroot() {
  // To a script for Apache's zkCli, servers without a chroot mean the real root.
  const bool is_omitted =
      scope && !scope->chroot().empty() && !zkcli_paths && servers.find('/') == servers.npos;
  // With a default profile, it is normal to name another ensemble.
  lacks_chroot = is_omitted && profile.empty() && !scope->is_default();
  if (is_omitted && !profile.empty()) servers += scope->chroot();
}

Shell::Shell(ShellOptions options, Output& out, Notices& notices)
    : options_(std::move(options)), out_(out), notices_(notices) {}
Shell::~Shell() = default;

ExitCode Shell::run_line(std::string_view line) {
  current_ = {};
  const auto words = split_words(line);
  if (!words) return wrong_usage(words.fault().message);
  if (words->empty() || words->front().text.starts_with('#')) return ExitCode::ok;
  if (words->front().text != "redo") history_.emplace_back(line);
  if (options_.scope) options_.scope->allow_new_query();
  return run(cli::parse_line(command_table(), *words, options_.is_lenient));
}

ExitCode Shell::run(const cli::Invocation& line) {
  const std::string name = line.name.value_or("");
  if (line.command == nullptr) {
    const std::string hint = cli::suggest_command(command_table(), name);
    return fail(ExitCode::unknown_command, fmt::format("Command not found: {}{}", name,
                                                       hint.empty() ? " ('help' lists the commands)" : hint));
  }
  const Command& command = *line.command;
  for (const std::string& warning : line.warnings) complain(warning);
  if (line.wants_help) {
    out_.raw((command.is_program ? "Usage: paddock " : "") + cli::help_text(command) + '\n');
    return line.error.empty() ? ExitCode::ok : wrong_usage(name + ": " + line.error);
  }
  if (command.is_program && !options_.single_command) {
    return wrong_usage(
        "This command runs only from the system's shell, not at the prompt or in a script: paddock NAME "
        "--help");
  }
  if (!line.error.empty()) {
    return fail(ExitCode{command.usage_code},
                fmt::format("{}: {}\nusage: {}", name, line.error, cli::usage_text(command)));
  }
  current_ = {&command, command.destroys != nullptr && command.destroys(line.arguments)};
  if (current_.destroys) {
    if (const ExitCode code = check_tree_is_certain(name); code != ExitCode::ok) return code;
  }
  if (command.is_program) return command.run(*this, line.arguments);
  Arguments arguments = line.arguments;
  if (cli::find_flag(command.flags, kDigestFlag.name) == nullptr) {
    if (const ExitCode code = stay_logged_in(arguments); code != ExitCode::ok) return code;
  }
  if (!command.verbatim && !command.places) {
    if (const ExitCode code = resolve_paths(command, arguments); code != ExitCode::ok) return code;
  }
  return run(command, arguments);
}

ExitCode Shell::check_tree_is_certain(std::string_view name) {
  if (!options_.conflict.empty()) {
    return wrong_usage(
        fmt::format("{}: nothing was changed, because PADDOCK_PROFILE and PADDOCK_SERVER disagree. {}", name,
                    kConflictAdvice));
  }
  if (!options_.lacks_chroot) return ExitCode::ok;
  return wrong_usage(
      fmt::format("{0}: nothing was changed, because the profile has the chroot {1}, but does not apply to "
                  "{2}. Write {2}{1} for that chroot, or {2}/ for the real root",
                  name, options_.scope->chroot(), options_.servers));
}

ExitCode Shell::stay_logged_in(const Arguments& arguments) {
  if (const Status taken = options_.take_digest(arguments); !taken) return wrong_usage(taken.fault().message);
  return connection_ && !connection_->ended() ? log_in(arguments) : ExitCode::ok;
}

ExitCode Shell::log_in(const Arguments& arguments, const cli::Target& target, Connection& session) {
  const auto login = target.digest_of(arguments);
  if (!login) return wrong_usage(login.fault().message);
  const ErrorCode err = login->empty() ? ErrorCode::ok : session.add_auth("digest", *login).err;
  return err == ErrorCode::ok ? ExitCode::ok : refuse(err, "digest");
}

ExitCode Shell::resolve_paths(const Command& command, Arguments& arguments) {
  const PathUse use = command.only_reads ? PathUse::read : PathUse::change;
  for (size_t i = 0; i < std::min(command.paths, arguments.count()); ++i) {
    if (const ExitCode code = check_path(arguments.at(i), use); code != ExitCode::ok) return code;
    arguments.words()[i].text = resolve(arguments.at(i));
  }
  return ExitCode::ok;
}

ExitCode Shell::check_path(std::string_view typed, PathUse use) {
  if (use == PathUse::change && current_.destroys) use = PathUse::destroy;
  const Status valid = options_.zkcli_paths ? check_zookeeper_path(typed, use) : check_shell_path(typed, use);
  if (valid && use != PathUse::read && here_.is_doubtful && !typed.starts_with('/')) {
    return wrong_usage(fmt::format("The relative path {} follows 'cd /', so a variable may be unset. Write {}",
                                   typed, resolve_new(typed, use == PathUse::create_sequential)));
  }
  // Apache's zkCli exits with 1 for an invalid path.
  return valid ? ExitCode::ok
               : fail(options_.zkcli_paths ? ExitCode::refused : ExitCode::usage, valid.fault().message);
}

ExitCode Shell::run(const Command& command, const Arguments& arguments) {
  interrupt::clear();
  if (command.needs_session) {
    if (const ExitCode code = ensure_session(); code != ExitCode::ok) return code;
    connection_->read_freshly(arguments.has(kFreshFlag.name));
  }
  const ExitCode code = command.run(*this, arguments);
  if (connection_) connection_->read_freshly(false);
  out_.flush();
  return deliver(code);
}

ExitCode Shell::deliver(ExitCode code) {
  const Written written = flush_output();
  if (written == Written::well) return code;
  interrupt::clear();
  if (written == Written::in_part) return fail(ExitCode::refused, "Standard output cannot be written");
  // Who had enough is no failure: `| head`.
  return code == ExitCode::interrupted ? ExitCode::ok : code;
}

ExitCode Shell::ensure_session() {
  if (closed_by_user_)
    return fail(ExitCode::unreachable, "Not connected; 'connect HOST:PORT' opens a session");
  if (connection_ && connection_->ended()) {
    complain("The session has ended; opening a new one");
    connection_.reset();
  }
  return connection_ ? ExitCode::ok : connect({});
}

Result<cli::Target> Shell::target_for(const std::vector<HostPort>& servers, const cli::Target& usual) const {
  ProfileScope* const scope = options_.scope.get();
  if (scope == nullptr) return usual;
  if (usual.profile.empty()) {
    const auto current = parse_connect_string(usual.servers);
    const bool is_decided = current && current->hosts == servers;
    if (!is_decided && scope->covers(servers)) return scope->own();
    return usual;
  }
  return scope->client_target(servers, usual);
}

bool Shell::is_ensemble_of(const cli::Target& known, const std::vector<HostPort>& servers) const {
  if (!known.profile.empty()) return options_.scope->covers(servers);
  const auto given = parse_connect_string(known.servers);
  if (!given) return false;
  std::vector<HostPort> members = given->hosts;
  if (are_all_among(servers, members)) return true;
  ConnectionOptions query = known.connection;
  query.connect_timeout_ms = std::min(query.connect_timeout_ms, kWordTimeoutMs);
  if (const auto reported = member_addresses(given->hosts, query))
    members.insert(members.end(), reported->begin(), reported->end());
  return are_all_among(servers, members);
}

// A digest login reveals the password to the server.
Result<cli::Target> Shell::target_for_named(const std::vector<HostPort>& servers, std::string_view advice,
                                            const cli::Target& usual) const {
  auto target = target_for(servers, usual);
  if (!target) return target;
  // `paddock --digest super drain HOST` has no other server.
  const bool starts_there = options_.single_command && !options_.servers_given &&
                            current_.command != nullptr && !current_.command->needs_session;
  if (starts_there) return target;
  const auto has_login_for_them = [&](const cli::Target& known) {
    return known.has_digest_option() && is_ensemble_of(known, servers);
  };
  if (has_login_for_them(usual)) return target;
  const bool has_moved = usual.servers != initial_target_.servers;
  if (has_moved && has_login_for_them(initial_target_)) return initial_target_;
  if (!target->has_digest_option()) return target;
  target->drop_digest();
  if (!advice.empty()) {
    print_notice(fmt::format(
        "warning: connecting to {}{} without the login of --digest, which is for other servers. To log in "
        "there, {}",
        to_string(servers.front()), servers.size() > 1 ? " and others" : "", advice));
  }
  return target;
}

Status Shell::take_login(const std::string& user, cli::Target& target) const {
  const std::string& login = options_.connection.digest;
  const bool is_given =
      options_.has_digest_option() && login != options_.profile_login && login.starts_with(user + ':');
  Arguments arguments;
  arguments.add(kDigestFlag.name, is_given ? login : user);
  return target.take_digest(arguments);
}

ExitCode Shell::connect(std::string servers, const Arguments& arguments) {
  servers = cli::with_default_host(servers, print_notice);
  const auto parsed = parse_connect_string(servers.empty() ? options_.servers : servers);
  if (!parsed) return wrong_usage(parsed.fault().message);
  ShellOptions next = options_;
  if (!servers.empty()) {
    if (servers != options_.servers) {
      const bool logs_in = arguments.has(kDigestFlag.name);
      const auto target =
          target_for_named(parsed->hosts, logs_in ? "" : "use connect --digest USER", initial_target_);
      if (!target) return wrong_usage(target.fault().message);
      static_cast<cli::Target&>(next) = *target;
    }
    next.servers = servers;
    next.servers_given = true;
    next.has_default_servers = false;
    next.conflict.clear();
    next.inherit_chroot();
  }
  if (const Status taken = next.take_digest(arguments); !taken) return wrong_usage(taken.fault().message);
  connection_.reset();
  options_ = std::move(next);
  closed_by_user_ = false;
  connection_ = std::make_unique<Connection>(
      *parse_connect_string(options_.servers), options_.connection, [this](const Event& e) { on_event(e); },
      [this](SessionState before, SessionState now) { on_state(before, now); });
  if (const auto connected = connection_->wait_connected_or_diagnose(); !connected) {
    const ExitCode why = connection_->why_unconnected();
    connection_.reset();
    return interrupt::requested() ? interrupted() : fail(why, connected.fault().message);
  }
  return ExitCode::ok;
}

void Shell::close() {
  connection_.reset();
  closed_by_user_ = true;
}

void Shell::go(std::string path, std::string_view typed) {
  const WorkingNode& origin = typed == "-" ? before_ : here_;
  const bool is_doubtful = typed.starts_with('/') ? typed == "/" && is_script() : origin.is_doubtful;
  before_ = std::exchange(here_, {std::move(path), is_doubtful});
}

std::string Shell::resolve(std::string_view typed) const {
  return resolve_path(here(), typed);
}

std::string Shell::resolve_new(std::string_view typed, bool sequential) const {
  if (options_.zkcli_paths) return std::string(typed);
  return sequential ? resolve_numbered_path(here(), typed) : resolve(typed);
}

std::string Shell::command_text(const std::vector<std::string>& words) const {
  return options_.interactive ? prompt_line(words)
                              : program_line(options_.servers, options_.connection.security_words, words);
}

std::string Shell::prompt() const {
  const std::string_view state = connection_ ? state_name(connection_->state()) : "CLOSED";
  const std::string where = here() == "/" ? std::string() : " " + here();
  const std::string profile =
      options_.profile.empty() ? ""
                               : cell_text(std::filesystem::path(options_.profile).filename().string()) + ' ';
  return fmt::format("[paddock: {}{}({}) {}{}] ", profile, options_.servers, state, history_.size(), where);
}

std::vector<std::string> Shell::children_of(const std::string& path) {
  if (!connection_ || connection_->ended() || connection_->state() != SessionState::connected) return {};
  const auto children = connection_->call<Children>(
      [path](Client& client, Callback<Children> done) { client.children(path, false, std::move(done)); });
  return children ? children.value.names : std::vector<std::string>();
}

void Shell::complain(std::string_view line) {
  print_notice(line);
}

void Shell::warn_if_session_ends(std::string_view consequence) {
  if (!options_.single_command || options_.zkcli_paths) return;
  complain(fmt::format("warning: the session ends with this command, so {}", consequence));
}

ExitCode Shell::fail(ExitCode code, std::string_view why) {
  print_error(static_cast<int>(code), why);
  return code;
}

ExitCode Shell::interrupted() {
  if (std::ferror(stdout)) return ExitCode::interrupted;  // deliver() knows more
  return fail(ExitCode::interrupted, "Interrupted");
}

ExitCode Shell::refuse(ErrorCode err, std::string_view path, std::string_view advice) {
  if (interrupt::requested()) return interrupted();
  const ExitCode code = exit_code_of(err);
  current_.was_already_done = current_.command != nullptr && err == current_.command->already_done;
  const bool is_node = path.starts_with('/');
  ErrorReport report{static_cast<int>(code), error_text(err, path), err, std::string(is_node ? path : "")};
  const bool is_unseen = connection_ && (err == ErrorCode::no_node || err == ErrorCode::no_auth);
  const std::string about_etcd = is_unseen ? etcd_advice(*this, path) : "";
  if (!about_etcd.empty()) advice = about_etcd;
  const bool is_unexplained = connection_ && err == ErrorCode::no_auth && advice.empty();
  const std::string about_isolation = is_unexplained ? isolation_advice_.for_path(*this, path) : "";
  if (advice.empty()) advice = about_isolation;
  if (advice.empty()) advice = setting_advice(err);
  if (const std::string chroot = err == ErrorCode::no_node && about_etcd.empty() ? missing_chroot() : "";
      !chroot.empty()) {
    report.message = fmt::format("Node does not exist: {}, the chroot of {}", chroot, options_.servers);
  } else if (!advice.empty()) {
    report.message += fmt::format(" ({})", advice);
  } else if (err == ErrorCode::marshalling_error && is_node && connection_) {
    report.message = large_response_text(path, connection_->exists(report.path));
  } else if (code == ExitCode::unreachable) {
    report.message += fmt::format(" ({})", options_.servers);
  }
  print_error(report);
  return code;
}

ExitCode Shell::refuse_write(ErrorCode err, std::string_view path, size_t bytes) {
  // The client reports marshalling_error after several connections in a row were closed at a large request.
  const bool was_closed = err == ErrorCode::connection_loss || err == ErrorCode::marshalling_error;
  const bool was_sent = !connection_ || !connection_->ended();
  if (!was_closed || !was_sent || bytes < kSmallestRequestLimit || interrupt::requested())
    return refuse(err, path);
  const std::string text =
      bytes + kRequestOverhead > kDefaultMaxRequest
          ? fmt::format(
                "The server closed the connection at the request for {}, which has {} bytes of path and "
                "data. That is too large unless the server's jute.maxbuffer was raised from its default of "
                "{}",
                path, bytes, kDefaultMaxRequest)
          : fmt::format(
                "{} ({}). If this repeats, the request for {}, with {} bytes of path and data, is too large "
                "for the server's jute.maxbuffer",
                error_text(ErrorCode::connection_loss, path), options_.servers, path, bytes);
  const ExitCode code = exit_code_of(err);
  print_error({static_cast<int>(code), text, err, std::string(path.starts_with('/') ? path : "")});
  return code;
}

std::string Shell::missing_chroot() {
  const auto servers = parse_connect_string(options_.servers);
  if (!servers || servers->chroot.empty() || !connection_) return {};
  return connection_->exists("/").err == ErrorCode::no_node ? servers->chroot : std::string();
}

void Shell::redirect_events(std::function<void(const Event&)> listener, std::function<void()> on_loss) {
  const std::scoped_lock guard(events_lock_);
  event_listener_ = std::move(listener);
  loss_listener_ = std::move(on_loss);
}

void Shell::print_events(bool on) {
  const std::scoped_lock guard(events_lock_);
  events_wanted_ = on;
}

bool Shell::prints_events() {
  const std::scoped_lock guard(events_lock_);
  return events_wanted_;
}

void Shell::on_event(const Event& event) {
  const std::scoped_lock guard(events_lock_);
  if (event_listener_) return event_listener_(event);
  if (!events_wanted_) return;
  notices_.tell(fmt::format("\nWATCHER::\n\nWatchedEvent state:SyncConnected type:{} path:{} zxid: {}\n",
                            event_name(event.type), for_standard_error(event.path), event.zxid.value));
}

void Shell::on_state(SessionState before, SessionState now) {
  const std::scoped_lock guard(events_lock_);
  const bool was_connected = before == SessionState::connected;
  if (now == SessionState::expired) {
    tell_state("The session has expired: its ephemeral nodes and watches are gone\n");
  } else if (was_connected && now != before && now != SessionState::closed) {
    tell_state("The connection is lost; looking for a server\n");
    if (loss_listener_) loss_listener_();
  } else if (!was_connected && now == SessionState::connected) {
    tell_state(event_listener_ ? "Connected again\n"
                               : "Connected again; changes made while disconnected produce no events\n");
  }
}

void Shell::tell_state(std::string_view text) {
  event_listener_ ? notices_.tell(text) : notices_.tell_at_prompt(text);
}

bool Shell::read_line(std::string_view prompt, std::string& line) {
  return source_ && source_(prompt, line);
}

}  // namespace paddock::client::shell
