#include "client/shell/shell.h"

#include <algorithm>
#include <cstdio>

#include "client/shell/input/interrupt.h"
#include "client/shell/input/old_forms.h"
#include "client/shell/input/passwords.h"
#include "client/shell/input/working_path.h"
#include "client/shell/output/errors.h"
#include "client/shell/output/standard_output.h"
#include "client/shell/output/text_forms.h"
#include "client/shell/trees/etcd_paths.h"

namespace paddock::client::shell {
namespace {

// The size of a request, without its path and data, when it has one ACL entry.
constexpr size_t kRequestOverhead = 64;
constexpr size_t kDefaultMaxRequest = 0xfffff;
// A lost connection after a smaller request has another cause.
constexpr size_t kSmallestRequestLimit = 512;

// No command has these flags: they mean the same to all.
bool ask_for_help(const Command& command, const std::vector<Word>& words) {
  for (size_t i = 0; i < words.size() && words[i] != Word{"--"}; ++i) {
    if (words[i].quoted) continue;
    if (words[i].text == "--help" || words[i].text == "-h") return true;
    const FlagSpec* flag = find_flag(command.flags, words[i].text);
    // `watch --exec --help` asks for help, but in `find -name -h` the word is a value.
    if (flag != nullptr && !flag->value.empty() && i + 1 < words.size() && words[i + 1].text == "-h") ++i;
  }
  return false;
}

std::string large_response_text(std::string_view path, const Outcome<Stat>& stat) {
  const bool is_list = stat && stat.value.num_children > 0;
  return fmt::format(
      "The response for {}{} is too large. Raise paddock.maxAnswerBytes on the server (at most 1 GiB)",
      path, is_list ? fmt::format(", which has {} children,", stat.value.num_children) : "");
}

}  // namespace

Status ShellOptions::set_digest(const std::string& value) {
  auto login = digest_option_login(value);
  if (!login) return login.fault();
  connection.digest = std::move(*login);
  // Suggested commands repeat these words, so the password is left out.
  std::vector<std::string>& security_words = connection.security_words;
  const auto earlier = std::ranges::find(security_words, "--digest");
  if (security_words.end() - earlier >= 2) security_words.erase(earlier, earlier + 2);
  security_words.insert(security_words.end(), {"--digest", value.substr(0, value.find(':'))});
  return ok_status();
}

Shell::Shell(ShellOptions options, Output& out, Notices& notices)
    : options_(std::move(options)), out_(out), notices_(notices) {}
Shell::~Shell() = default;

ExitCode Shell::run_line(std::string_view line) {
  const auto words = split_words(line);
  if (!words) return wrong_usage(words.fault().message);
  if (words->empty() || words->front().text.starts_with('#')) return ExitCode::ok;
  if (words->front().text != "redo") history_.emplace_back(line);
  return run_words(*words);
}

ExitCode Shell::run_words(const std::vector<Word>& given) {
  std::vector<Word> words = given;
  if (const auto remark = renew_command(words)) complain(*remark);
  const std::string& name = words.front().text;
  const Command* command = find_command(name);
  if (command == nullptr) {
    const std::string hint = suggest_command(name);
    return fail(ExitCode::unknown_command, fmt::format("Command not found: {}{}", name,
                                                       hint.empty() ? " ('help' lists the commands)" : hint));
  }
  std::vector<Word> rest(words.begin() + 1, words.end());
  if (ask_for_help(*command, rest)) {
    out_.raw(help_text(*command) + '\n');
    // A script must notice that `set /a "$VALUE"` did nothing when the value is -h.
    const bool has_argument =
        std::any_of(rest.begin(), rest.end(), [](const Word& word) { return !word.text.starts_with('-'); });
    if (!has_argument || command->only_reads || !command->needs_session) return ExitCode::ok;
    return wrong_usage(fmt::format("{}: not run because of -h or --help; put -- before such data", name));
  }
  if (const ExitCode code = take_digest(*command, rest); code != ExitCode::ok) return code;
  Result<Arguments> arguments =
      command->verbatim ? Arguments::verbatim(rest) : Arguments::parse(command->flags, rest);
  const auto usage = [&](std::string_view why) {
    return wrong_usage(fmt::format("{}: {}\nusage: {}", name, why, usage_text(*command)));
  };
  if (!arguments) return usage(arguments.fault().message);
  if (const auto remark = renew_arguments(*command, *arguments)) complain(*remark);
  if (arguments->count() < command->least) return usage("too few arguments");
  if (arguments->count() > command->most) return usage("too many arguments");
  if (!command->verbatim && !command->places) {
    if (const ExitCode code = check_paths(*command, *arguments); code != ExitCode::ok) return code;
    arguments->resolve_paths(command->paths, here_);
  }
  return run(*command, *arguments);
}

ExitCode Shell::take_digest(const Command& command, std::vector<Word>& words) {
  if (find_flag(command.flags, "--digest") != nullptr) return ExitCode::ok;
  constexpr std::string_view kAssigned = "--digest=";
  for (auto word = words.begin(); word != words.end() && *word != Word{"--"}; ++word) {
    if (word->quoted) continue;
    const bool is_assigned = word->text.starts_with(kAssigned);
    if (!is_assigned && word->text != "--digest") {
      const FlagSpec* flag = find_flag(command.flags, word->text);
      if (flag != nullptr && !flag->value.empty() && word + 1 != words.end()) ++word;
      continue;
    }
    const auto next = word + 1;
    if (!is_assigned && (next == words.end() || (!next->quoted && next->text.starts_with('-'))))
      return wrong_usage(fmt::format("{}: --digest needs a value: --digest USER", command.name));
    const Status set = options_.set_digest(is_assigned ? word->text.substr(kAssigned.size()) : next->text);
    if (!set) return wrong_usage(set.fault().message);
    words.erase(word, is_assigned ? next : next + 1);
    if (!connection_ || connection_->ended()) return ExitCode::ok;
    const auto added = connection_->add_auth("digest", options_.connection.digest);
    return added ? ExitCode::ok : refuse(added.err, "digest");
  }
  return ExitCode::ok;
}

ExitCode Shell::check_paths(const Command& command, const Arguments& arguments) {
  const PathUse use = command.only_reads ? PathUse::read : PathUse::change;
  for (size_t i = 0; i < std::min(command.paths, arguments.count()); ++i) {
    if (const ExitCode code = check_path(arguments.at(i), use); code != ExitCode::ok) return code;
  }
  return ExitCode::ok;
}

ExitCode Shell::check_path(std::string_view typed, PathUse use) {
  const Status valid = options_.zkcli_paths ? check_zookeeper_path(typed, use) : check_shell_path(typed, use);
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

ExitCode Shell::connect(std::string servers, const std::string& digest) {
  if (const auto remark = renew_servers(servers)) complain(*remark);
  const auto parsed = parse_connect_string(servers.empty() ? options_.servers : servers);
  if (!parsed) return wrong_usage(parsed.fault().message);
  ShellOptions next = options_;
  if (!servers.empty()) {
    // A digest login reveals the password to the server.
    if (servers != options_.servers) next.connection = initial_connection_;
    next.servers = servers;
    next.servers_given = true;
  }
  if (const Status set = digest.empty() ? ok_status() : next.set_digest(digest); !set)
    return wrong_usage(set.fault().message);
  connection_.reset();
  options_ = std::move(next);
  closed_by_user_ = false;
  connection_ = std::make_unique<Connection>(
      *parsed, options_.connection, [this](const Event& e) { on_event(e); },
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

void Shell::go(std::string path) {
  before_ = std::exchange(here_, std::move(path));
}

std::string Shell::resolve(std::string_view typed) const {
  return resolve_path(here_, typed);
}

std::string Shell::resolve_new(std::string_view typed, bool sequential) const {
  if (options_.zkcli_paths) return std::string(typed);
  return sequential ? resolve_numbered_path(here_, typed) : resolve(typed);
}

std::string Shell::command_text(const std::vector<std::string>& words) const {
  return options_.interactive ? prompt_line(words)
                              : program_line(options_.servers, options_.connection.security_words, words);
}

std::string Shell::prompt() const {
  const std::string_view state = connection_ ? state_name(connection_->state()) : "CLOSED";
  const std::string where = here_ == "/" ? std::string() : " " + here_;
  return fmt::format("[paddock: {}({}) {}{}] ", options_.servers, state, history_.size(), where);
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
  const bool is_node = path.starts_with('/');
  ErrorReport report{static_cast<int>(code), error_text(err, path), err, std::string(is_node ? path : "")};
  const bool is_unseen = connection_ && (err == ErrorCode::no_node || err == ErrorCode::no_auth);
  const std::string about_etcd = is_unseen ? etcd_advice(*this, path) : "";
  if (!about_etcd.empty()) advice = about_etcd;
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

void Shell::redirect_events(std::function<void(const Event&)> listener) {
  const std::scoped_lock guard(events_lock_);
  event_listener_ = std::move(listener);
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
                            event_name(event.type), event.path, event.zxid.value));
}

void Shell::on_state(SessionState before, SessionState now) {
  const bool was_connected = before == SessionState::connected;
  if (now == SessionState::expired) {
    tell_state("The session has expired: its ephemeral nodes and watches are gone\n");
  } else if (was_connected && now != before && now != SessionState::closed) {
    tell_state("The connection is lost; looking for a server\n");
  } else if (!was_connected && now == SessionState::connected) {
    tell_state("Connected again; changes made while disconnected produce no events\n");
  }
}

void Shell::tell_state(std::string_view text) {
  const std::scoped_lock guard(events_lock_);
  event_listener_ ? notices_.tell(text) : notices_.tell_at_prompt(text);
}

bool Shell::read_line(std::string_view prompt, std::string& line) {
  return source_ && source_(prompt, line);
}

}  // namespace paddock::client::shell
