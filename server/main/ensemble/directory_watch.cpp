#include "server/main/ensemble/directory_watch.h"

#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <thread>

#include "protocol/config/owned_files.h"
#include "protocol/errands/stray_thread.h"

namespace paddock {
namespace {

constexpr auto kDirectoryCheckInterval = std::chrono::seconds(1);

bool has_changed(const std::string& path, const DirectoryLocations& opened) {
  const auto before = opened.find(path);
  struct stat status {};
  if (::stat(path.c_str(), &status) == 0)
    return before == opened.end() || before->second != std::pair(status.st_dev, status.st_ino);
  const bool is_missing = errno == ENOENT || errno == ENOTDIR;
  return is_missing && before != opened.end() && owned_files::examine(path, status) == 0 &&
         status.st_nlink > 0;
}

}  // namespace

DirectoryLocations locate_directories(const std::vector<std::string>& paths) {
  DirectoryLocations locations;
  for (const std::string& path : paths) {
    struct stat status {};
    if (owned_files::examine(path, status) == 0) locations[path] = {status.st_dev, status.st_ino};
  }
  return locations;
}

DirectoryWatch::DirectoryWatch(boost::asio::io_context& io, std::vector<std::string> paths,
                               DirectoryLocations opened, std::function<void(const std::string&)> on_change)
    : inbox_(io.get_executor()) {
  const auto changed = std::make_shared<std::string>();
  auto report = inbox_.expect([changed, on_change = std::move(on_change)] { on_change(*changed); });
  is_watching_ = errands::start_stray_thread([changed, report = std::move(report), is_closed = is_closed_,
                                              paths = std::move(paths), opened = std::move(opened)] {
    while (changed->empty()) {
      std::this_thread::sleep_for(kDirectoryCheckInterval);
      if (*is_closed) return;
      const auto found =
          std::ranges::find_if(paths, [&](const std::string& path) { return has_changed(path, opened); });
      if (found != paths.end()) *changed = *found;
    }
    report();
  });
}

}  // namespace paddock
