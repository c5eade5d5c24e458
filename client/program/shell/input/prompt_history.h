// PromptHistory: the last lines that were entered at the prompt, and the file that keeps them.
//
// The file has libedit's format, so every release reads it. It holds the bytes of a line in any locale.
//
// Failure: a file that cannot be read or written is ignored.
#pragma once

#include <cstddef>
#include <deque>
#include <string>

namespace paddock::client::shell {

class PromptHistory {
 public:
  static constexpr size_t kMaxLines = 1000;

  // Reads `file`. With an empty name, the lines are only kept in memory.
  explicit PromptHistory(std::string file);

  // Oldest first.
  const std::deque<std::string>& lines() const { return lines_; }
  // Rewrites the file at once, because most shells end with their window.
  void add(std::string line);

 private:
  std::string file_;
  std::deque<std::string> lines_;
};

// ~/.paddock_history, or an empty string if HOME is not set.
std::string default_history_file();

}  // namespace paddock::client::shell
