// Supervisor: a second process that runs the command of `paddock lock` and ends it before the lock can pass
// to another holder, even if `paddock` itself is killed or stopped.
//
// The supervisor is the command's parent and adopts its orphans, so it finds every descendant. The command
// leads its own process group, unless `paddock` is in the foreground of a terminal: only one group can read
// the keyboard. `paddock service register` uses a supervisor without deadlines.
//
// Invariants
// 1. The command gets SIGTERM at Deadlines::stop_ms and SIGKILL at Deadlines::kill_ms unless `paddock`
//    extends them. If `paddock` exits, it gets SIGTERM at once and SIGKILL at Deadlines::safe_ms at the
//    latest.
// 2. If a signal ends the command, or it exits after a signal that asks for that, `ended` is reported only
//    after its descendants have exited too. If it exits by itself, Background decides.
// 3. If the supervisor is killed, the kernel kills the command and the command's own process group.
//
// Thread rule: one thread.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "client/program/shell/programs/program.h"
#include "client/recipes/session_heartbeat.h"
#include "protocol/base/result.h"

namespace paddock::client::shell {

using recipes::boot_clock_ms;

class Supervisor {
 public:
  // Times on boot_clock_ms().
  struct Deadlines {
    int64_t stop_ms = 0;
    int64_t kill_ms = 0;
    int64_t safe_ms = 0;  // the session cannot expire before this time
  };
  struct Report {
    enum class Kind {
      not_started,  // `number` is errno
      overdue,      // Deadlines::stop_ms has passed and the command is being stopped
      lingering,    // the command exited a second ago; process `number` (negative: a group) delays `ended`
      ended,        // `number` is the command's exit code, or 128 plus the signal that ended it
      vanished,     // the supervisor was killed
    };
    Kind kind = Kind::vanished;
    int number = 0;
  };

  // Whether the command stays in the foreground of a terminal, where it can read the keyboard and gets
  // Ctrl-C.
  enum class Terminal { shared, detached };

  // Which of the processes that the command leaves behind count as a part of it.
  enum class Background {
    none,
    // Those in its session. Commands start daemons as a side effect, such as gpg-agent or the master of ssh,
    // and those would keep a lock for ever.
    jobs,
    // Daemons too. If the command has failed they are stopped, so that another candidate can take over.
    all,
  };

  // Forks the supervisor. Requires: this process has one thread and no connection to a server yet.
  // `kill_after_ms` is the longest time between SIGTERM and SIGKILL.
  static Result<std::unique_ptr<Supervisor>> create(const std::vector<std::string>& command,
                                                    int64_t kill_after_ms, Terminal terminal,
                                                    Background background = Background::none);
  Supervisor(pid_t pid, int socket) : pid_(pid), socket_(socket) {}
  // Stops a command that still runs, and waits for the supervisor's exit.
  ~Supervisor();
  Supervisor(const Supervisor&) = delete;
  Supervisor& operator=(const Supervisor&) = delete;

  // `more`: additions to the command's environment.
  void start(const Environment& more, const Deadlines& deadlines) const;
  void extend(const Deadlines& deadlines) const;
  // SIGHUP, SIGUSR1 and SIGUSR2 go to the command, other signals to its own process group if it has one.
  // `sent_to_group`: the process group of `paddock` has received it, so a command in that group is skipped.
  void forward(int signal, bool sent_to_group = false) const;
  // Sends SIGTERM to the command and its descendants, and later SIGKILL.
  void stop() const;

  // Readable when next_report() has something to return.
  int descriptor() const { return socket_; }
  // Does not block.
  std::optional<Report> next_report() const;

 private:
  const pid_t pid_;
  const int socket_;
};

}  // namespace paddock::client::shell
