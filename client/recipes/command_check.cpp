// The command check of health_check.h.
#include <fcntl.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <system_error>

#include "client/recipes/health_check.h"
#include "protocol/errands/stray_thread.h"

namespace paddock::recipes {
namespace {

// A child that leads its own process group. Destroying it kills the group unless the child has exited.
class CheckProcess {
 public:
  CheckProcess() = default;
  ~CheckProcess() {
    if (pid_ == 0) return;
    ::kill(-pid_, SIGKILL);
    // A process that waits for a dead file server does not exit, and the executor must not wait for it.
    if (!errands::start_stray_thread([pid = pid_] { ::waitpid(pid, nullptr, 0); }))
      ::waitpid(pid_, nullptr, WNOHANG);
  }
  CheckProcess(const CheckProcess&) = delete;
  CheckProcess& operator=(const CheckProcess&) = delete;

  // Returns errno, or 0.
  int start(std::vector<std::string> command) {
    std::vector<char*> arguments(command.size() + 1, nullptr);
    std::transform(command.begin(), command.end(), arguments.begin(),
                   [](std::string& word) { return word.data(); });
    posix_spawn_file_actions_t files;
    posix_spawn_file_actions_init(&files);
    for (const int descriptor : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO})
      posix_spawn_file_actions_addopen(&files, descriptor, "/dev/null", O_RDWR, 0);
#if defined(__GLIBC__) && (__GLIBC__ > 2 || __GLIBC_MINOR__ >= 34)
    posix_spawn_file_actions_addclosefrom_np(&files, STDERR_FILENO + 1);  // the program's may be inheritable
#endif
    posix_spawnattr_t attributes;
    posix_spawnattr_init(&attributes);
    sigset_t signals;
    sigemptyset(&signals);
    posix_spawnattr_setsigmask(&attributes, &signals);
    sigaddset(&signals, SIGPIPE);
    posix_spawnattr_setsigdefault(&attributes, &signals);
    posix_spawnattr_setflags(&attributes,
                             POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETPGROUP);
    const int error = ::posix_spawnp(&pid_, arguments[0], &files, &attributes, arguments.data(), environ);
    posix_spawnattr_destroy(&attributes);
    posix_spawn_file_actions_destroy(&files);
    if (error != 0) pid_ = 0;
    return error;
  }

  // Returns nothing while the child runs.
  std::optional<ServiceHealth> result() {
    int status = 0;
    const pid_t ended = ::waitpid(pid_, &status, WNOHANG);
    if (ended == 0) return std::nullopt;
    pid_ = 0;
    if (ended < 0)
      return ServiceHealth{false, "the exit code is lost, because SIGCHLD is ignored or handled"};
    if (WIFSIGNALED(status))
      return ServiceHealth{false, fmt::format("killed by signal {}", WTERMSIG(status))};
    if (WEXITSTATUS(status) != 0)
      return ServiceHealth{false, fmt::format("exit code {}", WEXITSTATUS(status))};
    return ServiceHealth{true, {}};
  }

 private:
  pid_t pid_ = 0;
};

// Polls for the exit, because a library must not take over SIGCHLD.
client::Async<ServiceHealth> probe_command(std::vector<std::string> command, client::Limits limits) {
  const auto executor = co_await boost::asio::this_coro::executor;
  ServiceHealth failure;
  CheckProcess process;
  if (const int error = process.start(std::move(command))) {
    failure.reason = "cannot run the program: " + std::generic_category().message(error);
    co_return failure;
  }
  for (int64_t pause = 2; !limits.reached(); pause = std::min<int64_t>(pause * 2, 20)) {
    co_await client::pause_ms(executor, pause, limits.stop);
    if (const std::optional<ServiceHealth> result = process.result()) co_return *result;
  }
  failure.reason = "timed out";
  co_return failure;
}

}  // namespace

Result<HealthCheck> command_check(const std::vector<std::string>& command) {
  if (command.empty() || command.front().empty()) return make_fault("the command is empty");
  HealthCheck check;
  check.name = "command check";
  check.probe = [command](client::Limits limits) { return probe_command(command, std::move(limits)); };
  return check;
}

}  // namespace paddock::recipes
