#include "server/logging/logger.h"

#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <spdlog/async.h>
#include <spdlog/sinks/base_sink.h>
#include <spdlog/spdlog.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <condition_variable>
#include <cstdlib>
#include <cstring>
#include <deque>
#include <mutex>

#include "protocol/config/owned_files.h"

namespace paddock::logging {
namespace {

constexpr size_t kQueueLines = 8192;
constexpr size_t kMaxRememberedTextBytes = 1000;

bool log_started = false;
bool stderr_is_the_log = false;

// Counts flushes, which the log thread does in order with the lines. Leaked on purpose: a log thread that is
// stuck in write() may outlive everything.
struct Flushes {
  std::mutex mutex;
  std::condition_variable changed;
  uint64_t done = 0;
};
Flushes& flushes() {
  static Flushes* const instance = new Flushes;
  return *instance;
}

// Never destroyed, because another thread may log while the process exits.
struct RecentEvents {
  std::mutex mutex;
  std::deque<Event> events;
  uint64_t last_number = 0;
};
RecentEvents& recent() {
  static auto* const instance = new RecentEvents;
  return *instance;
}

void remember(Event event) {
  for (Field& field : event.fields) {
    auto* const text = std::get_if<std::string>(&field.value);
    if (text != nullptr && text->size() > kMaxRememberedTextBytes) text->resize(kMaxRememberedTextBytes);
  }
  const auto time = std::chrono::system_clock::now().time_since_epoch();
  event.time_ms = std::chrono::duration_cast<std::chrono::milliseconds>(time).count();
  const std::scoped_lock lock(recent().mutex);
  event.number = ++recent().last_number;
  if (recent().events.size() == kMaxRecentEvents) recent().events.pop_front();
  recent().events.push_back(std::move(event));
}

// systemd names the journal's stream in JOURNAL_STREAM, as DEVICE:INODE. A program behind a pipe inherits the
// variable too, so the descriptor must match.
bool is_journal(int descriptor) {
  const char* const stream = std::getenv("JOURNAL_STREAM");
  struct stat status {};
  return stream != nullptr && ::fstat(descriptor, &status) == 0 &&
         fmt::format("{}:{}", status.st_dev, status.st_ino) == stream;
}

// The journal takes a line's priority from this prefix, and removes it. See sd-daemon(3).
std::string_view journal_prefix(spdlog::level::level_enum level) {
  if (level >= spdlog::level::critical) return "<2>";
  if (level == spdlog::level::err) return "<3>";
  if (level == spdlog::level::warn) return "<4>";
  return level == spdlog::level::info ? "<6>" : "<7>";
}

// Only the log thread writes, so no lock of the sink's is needed around write().
class DescriptorSink : public spdlog::sinks::base_sink<spdlog::details::null_mutex> {
 public:
  explicit DescriptorSink(int descriptor) : descriptor_(descriptor), is_journal_(is_journal(descriptor)) {}

 protected:
  void sink_it_(const spdlog::details::log_msg& message) override {
    spdlog::memory_buf_t line;
    if (is_journal_) line.append(journal_prefix(message.level));
    formatter_->format(message, line);
    std::string_view rest(line.data(), line.size());
    while (!rest.empty()) {
      const ssize_t count = ::write(descriptor_, rest.data(), rest.size());
      if (count < 0 && errno == EINTR) continue;
      if (count <= 0) return;  // a log that cannot be written is no reason to stop serving
      rest.remove_prefix(static_cast<size_t>(count));
    }
  }
  void flush_() override {
    std::lock_guard lock(flushes().mutex);
    ++flushes().done;
    flushes().changed.notify_all();
  }

 private:
  const int descriptor_;
  const bool is_journal_;
};

}  // namespace

Status start(const Options& options) {
  int descriptor = STDERR_FILENO;
  if (!options.file.empty()) {
    descriptor = owned_files::open(options.file, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0640);
    if (descriptor < 0) {
      return make_fault("paddock.log.file: cannot write {}: {}", options.file,
                        owned_files::error_text(errno));
    }
  }
  log_started = true;
  stderr_is_the_log = options.file.empty();
  spdlog::init_thread_pool(kQueueLines, 1, [] { ::pthread_setname_np(::pthread_self(), "paddock-events"); });
  auto logger = std::make_shared<spdlog::async_logger>(
      "paddock", std::make_shared<DescriptorSink>(descriptor), spdlog::thread_pool(),
      spdlog::async_overflow_policy::overrun_oldest);
  logger->set_pattern("%Y-%m-%dT%H:%M:%S.%e%z %l %v");
  logger->set_level(spdlog::level::from_str(options.level));
  spdlog::set_default_logger(std::move(logger));
  return ok_status();
}

Status check_level(const std::string& level) {
  if (spdlog::level::from_str(level) != spdlog::level::off || level == "off") return ok_status();
  return make_fault("paddock.log.level: '{}' is not one of trace debug info warning error critical off",
                    level);
}

void set_level(const std::string& level) {
  spdlog::set_level(spdlog::level::from_str(level));
}

void print_to_terminal(std::string_view text) {
  if (stderr_is_the_log) return;
  pollfd terminal{STDERR_FILENO, POLLOUT, 0};
  if (poll(&terminal, 1, 0) != 1 || (terminal.revents & POLLOUT) == 0) return;
  const std::string_view prefix = is_journal(STDERR_FILENO) ? journal_prefix(spdlog::level::err) : "";
  std::string line = fmt::format("{}paddockd: ", prefix);
  for (const char letter : text) {
    line += letter;
    if (letter == '\n') line += prefix;
  }
  line += '\n';
  // A pipe that is ready takes PIPE_BUF bytes without waiting.
  [[maybe_unused]] const ssize_t ignored =
      ::write(STDERR_FILENO, line.data(), std::min<size_t>(line.size(), 4096));
}

void flush(std::chrono::milliseconds timeout) {
  if (!log_started) return;
  std::unique_lock lock(flushes().mutex);
  const uint64_t wanted = flushes().done + 1;
  lock.unlock();
  spdlog::default_logger_raw()->flush();
  lock.lock();
  flushes().changed.wait_for(lock, timeout, [&] { return flushes().done >= wanted; });
}

void write(Level level, std::string_view name, Fields fields) {
  const auto threshold = spdlog::level::from_str(std::string(name_of(level)));
  if (!spdlog::should_log(threshold)) return;
  Event event{level, std::string(name), std::move(fields)};
  spdlog::log(threshold, "{}", log_line(event));
  remember(std::move(event));
}

std::vector<Event> recent_events() {
  const std::scoped_lock lock(recent().mutex);
  return {recent().events.begin(), recent().events.end()};
}

}  // namespace paddock::logging
