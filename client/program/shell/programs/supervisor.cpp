#include "client/program/shell/programs/supervisor.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <ctime>
#include <limits>
#include <utility>

#include "client/program/shell/programs/process_tree.h"

namespace paddock::client::shell {
namespace {

// One packet from `paddock` to the supervisor. A `variable` packet is followed by "NAME=value".
struct SupervisorOrder {
  enum class Kind { variable, start, extend, forward, stop };
  Kind kind = Kind::stop;
  int signal = 0;
  bool sent_to_group = false;
  Supervisor::Deadlines deadlines = {};
};

void send_order(int socket, const SupervisorOrder& order, const std::string& text = {}) {
  const std::string packet = std::string(reinterpret_cast<const char*>(&order), sizeof order) + text;
  // A failure means that the supervisor is gone or stopped. next_report() reports the first.
  ::send(socket, packet.data(), packet.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
}

bool is_foreground_group(pid_t group) {
  const int terminal = ::open("/dev/tty", O_RDONLY | O_CLOEXEC);
  if (terminal < 0) return false;
  const bool foreground = ::tcgetpgrp(terminal) == group;
  ::close(terminal);
  return foreground;
}

bool is_child(pid_t pid) {
  siginfo_t ignored{};
  return pid > 0 && ::waitid(P_PID, static_cast<id_t>(pid), &ignored, WEXITED | WNOHANG | WNOWAIT) == 0;
}

// The supervisor's side.
class SupervisorProcess {
 public:
  SupervisorProcess(int socket, std::vector<std::string> command, int64_t kill_after_ms,
                    Supervisor::Terminal terminal, Supervisor::Background background)
      : socket_(socket),
        command_(std::move(command)),
        kill_after_ms_(kill_after_ms),
        terminal_(terminal),
        background_(background) {
    // Signals for `paddock`, by its process group or by its name, must not end the supervisor.
    sigset_t signals;
    sigfillset(&signals);
    ::sigprocmask(SIG_SETMASK, &signals, &original_mask_);
    ::setpgid(0, 0);
    ::prctl(PR_SET_NAME, "lock-supervisor");
    ::prctl(PR_SET_CHILD_SUBREAPER, 1);
    std::signal(SIGCHLD, SIG_DFL);
    sigemptyset(&signals);
    sigaddset(&signals, SIGCHLD);
    child_exits_ = ::signalfd(-1, &signals, SFD_CLOEXEC | SFD_NONBLOCK);
  }

  void run() {
    while (pid_ == 0) {
      wait_until(kNever);
      read_orders();
      if (pid_ == 0 && socket_ < 0) return;
    }
    for (;;) {
      const bool any_left = reap();
      if (status_) {
        if (!any_left) break;
        // The number of an empty group can pass to an unrelated one.
        if (group_ != 0 && ::kill(-group_, 0) != 0 && errno == ESRCH) group_ = 0;
        if (must_stop_descendants()) {
          begin_stop();
        } else if (!lingers()) {
          break;
        }
      }
      wait_until(enforce_deadlines());
      read_orders();
    }
    ::fcntl(tripwire_[0], F_SETFL, 0);
    report({Supervisor::Report::Kind::ended, exit_code_of_status(*status_)});
  }

 private:
  static constexpr int64_t kNever = std::numeric_limits<int64_t>::max();

  void report(const Supervisor::Report& what) const { ::send(socket_, &what, sizeof what, MSG_NOSIGNAL); }
  bool is_stopping() const { return kill_at_ms_ != kNever; }

  // These four require that the command has exited and has left a process behind.
  bool must_stop_descendants() const {
    if (is_stopping() || asked_to_end_) return true;
    return background_ == Supervisor::Background::all ? status_ != 0 : WIFSIGNALED(status_.value_or(0));
  }
  bool counts_session(pid_t session) const {
    return background_ == Supervisor::Background::all || session == ::getsid(0);
  }
  // Returns 0, a process, or the negated number of the command's group if /proc shows nothing.
  pid_t find_lingering() const {
    const std::vector<Descendant> left = descendants();
    if (left.empty()) return -group_;
    const auto found = std::ranges::find_if(left, [this](const Descendant& process) {
      // A daemon may never reap its zombie. One of ours may have forked while the list was read.
      return counts_session(process.session) && (!process.is_zombie || is_child(process.pid));
    });
    return found != left.end() ? found->pid : 0;
  }
  bool lingers() {
    constexpr int64_t kQuietMs = 1000;  // a daemon needs a moment to leave the session
    if (background_ == Supervisor::Background::none) return false;
    // A list of all processes is too costly to read several times a second.
    if (!is_child(lingering_) || !counts_session(::getsid(lingering_))) lingering_ = find_lingering();
    if (lingering_ == 0) return background_ == Supervisor::Background::all;
    exited_ms_ = std::min(exited_ms_, boot_clock_ms());
    if (boot_clock_ms() >= exited_ms_ + kQuietMs && !std::exchange(has_reported_lingering_, true))
      report({Supervisor::Report::Kind::lingering, lingering_});
    return true;
  }

  // The timeout of poll() does not advance while the machine is suspended, so each wait is short.
  void wait_until(int64_t time_ms) const {
    std::array<pollfd, 2> sources{{{socket_, POLLIN, 0}, {child_exits_, POLLIN, 0}}};
    const int64_t timeout_ms = std::clamp<int64_t>(time_ms - boot_clock_ms(), 0, 500);
    ::poll(sources.data(), sources.size(), static_cast<int>(timeout_ms));
  }

  void read_orders() {
    while (socket_ >= 0) {
      const ssize_t size = ::recv(socket_, nullptr, 0, MSG_DONTWAIT | MSG_PEEK | MSG_TRUNC);
      if (size < 0 && (errno == EAGAIN || errno == EINTR)) return;
      if (size < static_cast<ssize_t>(sizeof(SupervisorOrder))) return abandoned();
      std::string packet(static_cast<size_t>(size), '\0');
      ::recv(socket_, packet.data(), packet.size(), 0);
      SupervisorOrder order;
      std::memcpy(&order, packet.data(), sizeof order);
      obey(order, packet.substr(sizeof order));
    }
  }

  void obey(const SupervisorOrder& order, const std::string& text) {
    switch (order.kind) {
      case SupervisorOrder::Kind::variable:
        ::setenv(text.substr(0, text.find('=')).c_str(), text.substr(text.find('=') + 1).c_str(), 1);
        break;
      case SupervisorOrder::Kind::start:
        deadlines_ = order.deadlines;
        if (const int error = launch()) report({Supervisor::Report::Kind::not_started, error});
        break;
      case SupervisorOrder::Kind::extend:
        deadlines_ = order.deadlines;
        break;
      case SupervisorOrder::Kind::forward:
        forward(order.signal, order.sent_to_group);
        break;
      case SupervisorOrder::Kind::stop:
        begin_stop();
        break;
    }
  }

  // `paddock` has exited, and nothing renews its session.
  void abandoned() {
    ::close(std::exchange(socket_, -1));
    deadlines_.kill_ms = deadlines_.safe_ms;
    begin_stop();
  }

  // Returns errno, or 0.
  int launch() {
    std::array<int, 2> failure{};
    if (::pipe2(failure.data(), O_CLOEXEC) != 0 || ::pipe2(tripwire_.data(), O_CLOEXEC) != 0) return errno;
    const bool own_group =
        terminal_ == Supervisor::Terminal::detached || !is_foreground_group(callers_group_);
    const pid_t supervisor = ::getpid();
    const pid_t pid = ::fork();
    if (pid < 0) return errno;
    int error = 0;
    if (pid == 0) {
      error = become_command(supervisor, own_group);
      [[maybe_unused]] const ssize_t written = ::write(failure[1], &error, sizeof error);
      ::_exit(1);
    }
    ::close(failure[1]);
    const bool failed = ::read(failure[0], &error, sizeof error) > 0;
    ::close(failure[0]);
    if (failed) {
      ::waitpid(pid, nullptr, 0);
      return error;
    }
    pid_ = pid;
    group_ = own_group ? pid : 0;
    return 0;
  }

  // Returns errno if the program cannot be executed.
  int become_command(pid_t supervisor, bool own_group) {
    ::setpgid(0, own_group ? 0 : callers_group_);
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (::getppid() != supervisor) return ESRCH;
    if (own_group) {
      // The kernel signals the owner of a pipe when its last writer, the supervisor, exits. The command keeps
      // the read end open, at a number that scripts do not use.
      constexpr int kLowestDescriptor = 100;
      ::fcntl(tripwire_[0], F_SETOWN, -::getpid());
      ::fcntl(tripwire_[0], F_SETSIG, SIGKILL);
      ::fcntl(tripwire_[0], F_SETFL, O_ASYNC);
      ::fcntl(tripwire_[0], F_DUPFD, kLowestDescriptor);
    }
    for (const int signal : {SIGPIPE, SIGINT, SIGTERM}) std::signal(signal, SIG_DFL);
    // A background group would be stopped when it uses the terminal. Now a write succeeds and a read fails.
    if (terminal_ == Supervisor::Terminal::detached) {
      for (const int signal : {SIGTTIN, SIGTTOU}) std::signal(signal, SIG_IGN);
    }
    ::sigprocmask(SIG_SETMASK, &original_mask_, nullptr);
    std::vector<char*> arguments(command_.size() + 1, nullptr);
    std::transform(command_.begin(), command_.end(), arguments.begin(),
                   [](std::string& word) { return word.data(); });
    ::execvp(arguments[0], arguments.data());
    return errno;
  }

  // Returns whether a child is left. Orphans become children of this process.
  bool reap() {
    signalfd_siginfo ignored{};
    while (::read(child_exits_, &ignored, sizeof ignored) > 0) continue;
    for (;;) {
      int status = 0;
      const pid_t child = ::waitpid(-1, &status, WNOHANG);
      if (child <= 0) return child == 0;
      if (child == pid_) status_ = status;
    }
  }

  // Returns the time of the next check.
  int64_t enforce_deadlines() {
    const int64_t now_ms = boot_clock_ms();
    if (!is_stopping()) {
      if (now_ms < deadlines_.stop_ms) return deadlines_.stop_ms;
      begin_stop();
      report({Supervisor::Report::Kind::overdue, 0});
    }
    const int64_t kill_ms = std::min(kill_at_ms_, deadlines_.kill_ms);
    if (now_ms < kill_ms) return kill_ms;
    // Repeated, because a process outside the group may fork while the list is read.
    signal_all({SIGKILL});
    return now_ms + 50;
  }

  void forward(int signal, bool sent_to_group) {
    if (pid_ == 0) return;
    const bool informs = signal == SIGUSR1 || signal == SIGUSR2;
    // Background processes that are cut short have not succeeded.
    if (!informs && status_ == 0 && !is_stopping()) status_ = W_EXITCODE(0, signal);
    asked_to_end_ |= !informs;
    // Many programs skip their cleanup on a second Ctrl-C. Some, such as timeout(1), leave the group.
    if (sent_to_group && ::getpgid(pid_) == callers_group_) return;
    // A server reloads on SIGHUP, and its workers would die of it.
    if (group_ != 0 && !informs && signal != SIGHUP) {
      ::kill(-group_, signal);
    } else if (!status_) {
      ::kill(pid_, signal);
    }
  }

  void begin_stop() {
    if (pid_ == 0 || is_stopping()) return;
    kill_at_ms_ = boot_clock_ms() + kill_after_ms_;
    signal_all({SIGTERM, SIGCONT});
  }

  void signal_all(std::initializer_list<int> signals) const {
    const std::vector<Descendant> all = descendants();
    for (const int signal : signals) {
      if (group_ != 0) ::kill(-group_, signal);
      if (all.empty() && group_ == 0 && !status_) ::kill(pid_, signal);
      for (const Descendant& process : all) {
        if (group_ == 0 || process.group != group_) ::kill(process.pid, signal);
      }
    }
  }

  int socket_;  // -1 after `paddock` has exited
  std::vector<std::string> command_;
  const int64_t kill_after_ms_;
  const Supervisor::Terminal terminal_;
  const Supervisor::Background background_;
  const pid_t callers_group_ = ::getpgrp();
  sigset_t original_mask_{};
  int child_exits_ = -1;
  std::array<int, 2> tripwire_{-1, -1};

  Supervisor::Deadlines deadlines_;
  pid_t pid_ = 0;              // of the command; 0 before it starts
  pid_t group_ = 0;            // 0 if the command shares the group of `paddock`, or its own is empty
  std::optional<int> status_;  // after the command has exited
  bool asked_to_end_ = false;
  pid_t lingering_ = 0;  // the last result of find_lingering()
  int64_t exited_ms_ = kNever;
  bool has_reported_lingering_ = false;
  int64_t kill_at_ms_ = kNever;
};

}  // namespace

Result<std::unique_ptr<Supervisor>> Supervisor::create(const std::vector<std::string>& command,
                                                       int64_t kill_after_ms, Terminal terminal,
                                                       Background background) {
  std::array<int, 2> sockets{};
  if (::socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, sockets.data()) != 0) {
    return make_fault("cannot start the supervisor process: {}", std::strerror(errno));
  }
  const pid_t pid = ::fork();
  const int error = errno;
  if (pid == 0) {
    ::close(sockets[0]);
    SupervisorProcess(sockets[1], command, kill_after_ms, terminal, background).run();
    ::_exit(0);
  }
  ::close(sockets[1]);
  if (pid > 0) return std::make_unique<Supervisor>(pid, sockets[0]);
  ::close(sockets[0]);
  return make_fault("cannot start the supervisor process: {}", std::strerror(error));
}

Supervisor::~Supervisor() {
  ::shutdown(socket_, SHUT_RDWR);
  ::close(socket_);
  while (::waitpid(pid_, nullptr, 0) < 0 && errno == EINTR) continue;
}

void Supervisor::start(const Environment& more, const Deadlines& deadlines) const {
  for (const auto& [name, value] : more) {
    send_order(socket_, {.kind = SupervisorOrder::Kind::variable}, fmt::format("{}={}", name, value));
  }
  send_order(socket_, {.kind = SupervisorOrder::Kind::start, .deadlines = deadlines});
}

void Supervisor::extend(const Deadlines& deadlines) const {
  send_order(socket_, {.kind = SupervisorOrder::Kind::extend, .deadlines = deadlines});
}

void Supervisor::forward(int signal, bool sent_to_group) const {
  send_order(socket_,
             {.kind = SupervisorOrder::Kind::forward, .signal = signal, .sent_to_group = sent_to_group});
}

void Supervisor::stop() const {
  send_order(socket_, {.kind = SupervisorOrder::Kind::stop});
}

std::optional<Supervisor::Report> Supervisor::next_report() const {
  for (;;) {
    Report report;
    const ssize_t size = ::recv(socket_, &report, sizeof report, MSG_DONTWAIT);
    if (size == sizeof report) return report;
    if (size < 0 && errno == EAGAIN) return std::nullopt;
    // A supervisor that exits with unread orders causes one ECONNRESET before its last report.
    if (size >= 0 || (errno != ECONNRESET && errno != EINTR)) return Report();
  }
}

}  // namespace paddock::client::shell
