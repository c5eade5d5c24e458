// What is only worth seeing while it lasts, on the last line of a terminal's standard error. Shows nothing
// elsewhere, and nothing of what is over within a moment.
#pragma once

#include <chrono>
#include <cstddef>
#include <string>
#include <string_view>

namespace paddock::client::shell {

// Owner: one thread; the line is gone when it is.
class PassingLine {
 public:
  PassingLine();
  ~PassingLine();
  PassingLine(const PassingLine&) = delete;
  PassingLine& operator=(const PassingLine&) = delete;

  // Whether it is time to show something.
  bool is_due();
  void show(std::string_view text);

 private:
  using Clock = std::chrono::steady_clock;

  const bool wanted_;
  Clock::time_point next_;
  bool shown_ = false;
};

// How far long work has come.
class Progress {
 public:
  // `total` 0: unknown.
  Progress(std::string_view done_what, size_t total) : done_what_(done_what), total_(total) {}

  void add(size_t count);

 private:
  const std::string done_what_;
  const size_t total_;
  size_t count_ = 0;
  PassingLine line_;
};

// "deleted 300 of 1000 [===       ]"
std::string progress_text(std::string_view done_what, size_t count, size_t total);

}  // namespace paddock::client::shell
