// The server's log: one line `time level event=name key=value ...` for each event, on stderr or in a file.
// The most recent events also stay in memory, for `paddock events` and the web console.
//
// One for the process. Threads: any. Lines pass through a bounded queue to a thread of their own. If the
// output is blocked or slow, the oldest lines are dropped and the server does not wait.
#pragma once

#include <chrono>
#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "protocol/base/result.h"
#include "server/logging/event.h"

namespace paddock::logging {

inline constexpr size_t kMaxRecentEvents = 1000;

struct Options {
  std::string file;            // empty: stderr
  std::string level = "info";  // trace debug info warning error critical off
};

// The error names the file or the level.
// Requires: check_level() accepts the level.
Status start(const Options& options);
Status check_level(const std::string& level);
// Requires: check_level(level) succeeds, and the log is started.
void set_level(const std::string& level);
// Waits until earlier events are written, but no longer than `timeout`: the output may be blocked.
void flush(std::chrono::milliseconds timeout);

// An event below the configured level is neither written nor kept.
void write(Level level, std::string_view name, Fields fields);
inline void debug(std::string_view name, Fields fields = {}) {
  write(Level::debug, name, std::move(fields));
}
inline void info(std::string_view name, Fields fields = {}) {
  write(Level::info, name, std::move(fields));
}
inline void warn(std::string_view name, Fields fields = {}) {
  write(Level::warning, name, std::move(fields));
}
inline void error(std::string_view name, Fields fields = {}) {
  write(Level::error, name, std::move(fields));
}
inline void critical(std::string_view name, Fields fields = {}) {
  write(Level::critical, name, std::move(fields));
}

// The oldest first. Long texts are truncated.
std::vector<Event> recent_events();

// Prints one line for the person at the terminal, unless the log itself goes to stderr. Never blocks.
void print_to_terminal(std::string_view text);

}  // namespace paddock::logging
