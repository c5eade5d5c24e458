#include "client/program/shell/output/progress.h"

#include <fmt/format.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>

#include "client/program/shell/output/output.h"

namespace paddock::client::shell {
namespace {

constexpr auto kMoment = std::chrono::milliseconds(500);
constexpr auto kBetween = std::chrono::milliseconds(100);
constexpr size_t kWidth = 20;

// Of the terminal's line, but for the echo of a ^C: a line that goes on in the next could not be wiped any
// more.
size_t room() {
  winsize size{};
  const bool known = ::ioctl(STDERR_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 3;
  return known ? size.ws_col - 3U : 77;
}

}  // namespace

std::string progress_text(std::string_view done_what, size_t count, size_t total) {
  if (total == 0) return fmt::format("{} {}", done_what, count);
  const size_t filled = std::min(count, total) * kWidth / total;
  return fmt::format("{} {} of {} [{:<{}}]", done_what, count, total, std::string(filled, '='), kWidth);
}

PassingLine::PassingLine() : wanted_(::isatty(STDERR_FILENO)), next_(Clock::now() + kMoment) {}

PassingLine::~PassingLine() {
  if (shown_) fmt::print(stderr, "\r\033[K");
}

bool PassingLine::is_due() {
  return wanted_ && Clock::now() >= next_;
}

void PassingLine::show(std::string_view text) {
  next_ = Clock::now() + kBetween;
  shown_ = true;
  fmt::print(stderr, "\r{}\033[K", escape_controls(text).substr(0, room()));
}

void Progress::add(size_t count) {
  count_ += count;
  if (line_.is_due()) line_.show(progress_text(done_what_, count_, total_));
}

}  // namespace paddock::client::shell
