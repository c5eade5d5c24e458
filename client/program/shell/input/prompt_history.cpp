#include "client/program/shell/input/prompt_history.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <histedit.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstdlib>
#include <fstream>
#include <string_view>
#include <utility>

namespace paddock::client::shell {
namespace {

// libedit's own function for saving depends on the locale. The one for loading does not.
std::string history_entry(std::string_view line) {
  std::string entry;
  for (const char c : line) {
    const auto byte = static_cast<unsigned char>(c);
    if (byte <= ' ' || c == '\\' || c == '\x7f') {
      entry += fmt::format("\\{:03o}", byte);
    } else {
      entry += c;
    }
  }
  return entry;
}

}  // namespace

std::string default_history_file() {
  const char* home = std::getenv("HOME");
  return home == nullptr ? std::string() : std::string(home) + "/.paddock_history";
}

PromptHistory::PromptHistory(std::string file) : file_(std::move(file)) {
  History* const loaded = ::history_init();
  if (loaded == nullptr) return;
  HistEvent event{};
  ::history(loaded, &event, H_SETSIZE, static_cast<int>(kMaxLines));
  ::history(loaded, &event, H_LOAD, file_.c_str());
  for (int step = H_LAST; ::history(loaded, &event, step) == 0; step = H_PREV) lines_.emplace_back(event.str);
  ::history_end(loaded);
}

void PromptHistory::add(std::string line) {
  lines_.push_back(std::move(line));
  if (lines_.size() > kMaxLines) lines_.pop_front();
  // The lines contain node data, so only the owner may read the file.
  const int fd = ::open(file_.c_str(), O_CREAT | O_WRONLY | O_CLOEXEC, 0600);
  if (fd < 0) return;
  if (struct stat status{}; ::fstat(fd, &status) == 0 && S_ISREG(status.st_mode)) ::fchmod(fd, 0600);
  ::close(fd);
  std::ofstream out(file_, std::ios::binary);
  out << "_HiStOrY_V2_\n";
  for (const std::string& kept : lines_) out << history_entry(kept) << '\n';
}

}  // namespace paddock::client::shell
