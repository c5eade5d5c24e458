// Shell: one conversation with a server. Holds the connection, the working node and the history, dispatches
// lines to commands, and is what a command sees: results go to out(), everything else to complain().
//
// Owner: one thread; events are told from the connection's thread.
#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "client/cli/parse.h"
#include "client/program/shell/command.h"
#include "client/program/shell/connection.h"
#include "client/program/shell/input/file_bytes.h"
#include "client/program/shell/input/notices.h"
#include "client/program/shell/input/path_rules.h"
#include "client/program/shell/input/words.h"
#include "client/program/shell/isolation_advice.h"
#include "client/program/shell/output/output.h"
#include "client/program/shell/profile_scope.h"

namespace paddock::client::shell {

struct ShellOptions : cli::Target {
  bool zkcli_paths = false;           // only paths that Apache ZooKeeper accepts are valid
  bool is_lenient = false;            // see cli::is_lenient()
  bool interactive = false;           // commands come from the prompt
  bool single_command = false;        // the session ends after one command
  size_t max_data = kDefaultMaxData;  // bytes of one node's data, when read from a file
  // Null without a profile. `profile` says whether it applies to `servers`.
  std::shared_ptr<ProfileScope> scope = nullptr;
  bool has_default_servers = false;  // only the default profile names `servers`
  std::string conflict = {};         // about `servers`, see server_conflict.h; empty: none
  bool lacks_chroot = false;          // the selected profile has one, but does not apply to `servers`

  // Appends the profile's chroot to `servers`, unless they have their own, or "/" for the real root.
  void inherit_chroot();
};

class Shell {
 public:
  // `out` and `notices` must outlive it.
  Shell(ShellOptions options, Output& out, Notices& notices);
  ~Shell();

  // --- For whoever reads lines
  ExitCode run_line(std::string_view line);
  // Requires: it names a command.
  ExitCode run(const cli::Invocation& line);
  bool quitting() const { return quitting_; }
  // Whether the last line failed with its command's Command::already_done.
  bool was_already_done() const { return current_.was_already_done; }
  std::string prompt() const;
  // Names of a node's children for completion; empty without a connection.
  std::vector<std::string> children_of(const std::string& path);

  // --- For commands: what they found
  Output& out() { return out_; }
  void complain(std::string_view line);
  // These report an error, as JSON under `--output json`, and return its exit code. refuse() uses ZooKeeper's
  // wording and appends `advice` in parentheses.
  ExitCode refuse(ErrorCode err, std::string_view path, std::string_view advice = {});
  // As refuse(), for a request of about `bytes`. A server closes the connection when a request is too large.
  ExitCode refuse_write(ErrorCode err, std::string_view path, size_t bytes);
  ExitCode fail(ExitCode code, std::string_view why);
  ExitCode wrong_usage(std::string_view why) { return fail(ExitCode::usage, why); }
  ExitCode interrupted();
  // Prints `consequence` as a warning if the session ends after this command. zkCli.sh prints no warning.
  void warn_if_session_ends(std::string_view consequence);

  // --- For commands: the connection
  // Requires: the command needs a session.
  Connection& zk() { return *connection_; }
  const ShellOptions& options() const { return options_; }
  // How to connect to some servers of the ensemble of options().
  Result<cli::Target> target_for(const std::vector<HostPort>& servers) const {
    return target_for(servers, options_);
  }
  // How to connect to servers that the user names. Every such address must pass through here, because
  // options() may hold the secrets of a profile, or the password of --digest. If that password is withheld,
  // it prints a warning with `advice`, unless that is empty.
  Result<cli::Target> target_for_named(const std::vector<HostPort>& servers, std::string_view advice) const {
    return target_for_named(servers, advice, options_);
  }
  // Gives `target` the digest login of `user`, with the password of --digest if that names the same user.
  Status take_login(const std::string& user, cli::Target& target) const;
  // Whether options() may be used for a member that its servers report. Every such address must pass through
  // here.
  bool admit_member(const HostPort& address) const {
    return options_.profile.empty() || options_.scope->admit_member(address);
  }
  // Opens a session unless there is one.
  ExitCode ensure_session();
  // Empty: the servers of before. The new session uses the --digest of `arguments`, if there is one.
  ExitCode connect(std::string servers, const Arguments& arguments = {});
  // Adds the login of --digest to zk(), or to a session with `target`. Does nothing without that flag.
  ExitCode log_in(const Arguments& arguments) { return log_in(arguments, options_, zk()); }
  ExitCode log_in(const Arguments& arguments, const cli::Target& target, Connection& session);
  void close();
  // Where events go instead of to the notices, or nothing for there, and who learns of a lost connection.
  // Both are called on the connection's thread.
  void redirect_events(std::function<void(const Event&)> listener, std::function<void()> on_loss = nullptr);
  void print_events(bool on);
  bool prints_events();

  // --- For commands: the conversation
  const std::string& here() const { return here_.path; }
  bool is_script() const { return !options_.interactive && !options_.single_command; }
  // `typed`: the argument of the `cd` that leads to `path`.
  void go(std::string path, std::string_view typed);
  // Where `cd -` goes.
  const std::string& before() const { return before_.path; }
  std::string resolve(std::string_view typed) const;
  // As resolve(), for a node to create. A sequential node may have an empty name: "/queue/".
  std::string resolve_new(std::string_view typed, bool sequential) const;
  // Reports a path that must not be used in this way (path_rules.h). For a command that destroys, every
  // change counts as PathUse::destroy. After a script's `cd /`, a change needs an absolute path.
  ExitCode check_path(std::string_view typed, PathUse use);
  // A command as the user can run it next: at this prompt, or in the system's shell with this session's
  // options.
  std::string command_text(const std::vector<std::string>& words) const;
  void quit() { quitting_ = true; }
  const std::vector<std::string>& history() const { return history_; }
  // Lines that a multi-line command asks for; false at the end of input.
  bool read_line(std::string_view prompt, std::string& line);
  void set_line_source(std::function<bool(std::string_view, std::string&)> source) {
    source_ = std::move(source);
  }

  IsolationAdvice& isolation_advice() { return isolation_advice_; }

 private:
  struct WorkingNode {
    std::string path = "/";
    bool is_doubtful = false;  // reached from a script's `cd /`, which may have been `cd /$UNSET`
  };
  // About the command that runs, or that ran last.
  struct CurrentCommand {
    const Command* command = nullptr;
    bool destroys = false;
    bool was_already_done = false;
  };

  // Returns `usual`, unless the profile applies to only one of it and `servers`.
  Result<cli::Target> target_for(const std::vector<HostPort>& servers, const cli::Target& usual) const;
  Result<cli::Target> target_for_named(const std::vector<HostPort>& servers, std::string_view advice,
                                       const cli::Target& usual) const;
  // Whether `servers` are those of `known`, or members that those report.
  bool is_ensemble_of(const cli::Target& known, const std::vector<HostPort>& servers) const;
  // Reports why a command that destroys may have reached another tree than the user means.
  ExitCode check_tree_is_certain(std::string_view name);
  ExitCode run(const Command& command, const Arguments& arguments);
  // Applies --digest for as long as the connect string stays the same.
  ExitCode stay_logged_in(const Arguments& arguments);
  ExitCode resolve_paths(const Command& command, Arguments& arguments);
  // The results have to arrive; returns `code`, or what is worse.
  ExitCode deliver(ExitCode code);
  // The node that the servers' text makes the root, if there is none; otherwise empty.
  std::string missing_chroot();
  void on_event(const Event& event);
  void on_state(SessionState before, SessionState now);
  // At the prompt and to who follows events; other commands say themselves what becomes of them.
  // Requires: events_lock_ is held.
  void tell_state(std::string_view text);

  ShellOptions options_;
  const cli::Target initial_target_ = options_;  // without the logins of commands
  Output& out_;
  Notices& notices_;
  WorkingNode here_;
  WorkingNode before_;
  std::vector<std::string> history_;
  CurrentCommand current_;
  bool quitting_ = false;
  bool closed_by_user_ = false;
  IsolationAdvice isolation_advice_;
  std::function<bool(std::string_view, std::string&)> source_;

  std::mutex events_lock_;
  // Protected by events_lock_
  std::function<void(const Event&)> event_listener_;
  std::function<void()> loss_listener_;
  bool events_wanted_ = true;

  std::unique_ptr<Connection> connection_;  // last: its thread uses what stands above
};

}  // namespace paddock::client::shell
