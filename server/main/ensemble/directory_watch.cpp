#include "server/main/ensemble/directory_watch.h"

#include <sys/stat.h>

#include <chrono>
#include <thread>

#include "protocol/errands/stray_thread.h"

namespace paddock {
namespace {

constexpr auto kDirectoryCheckInterval = std::chrono::seconds(1);

}  // namespace

DirectoryLocations locate_directories(const std::vector<std::string>& paths) {
  DirectoryLocations locations;
  for (const std::string& path : paths) {
    struct stat status {};
    if (::stat(path.c_str(), &status) == 0) locations[path] = {status.st_dev, status.st_ino};
  }
  return locations;
}

std::string first_changed(const std::vector<std::string>& paths, const DirectoryLocations& opened) {
  for (const auto& [path, location] : locate_directories(paths)) {
    const auto before = opened.find(path);
    if (before == opened.end() || before->second != location) return path;
  }
  return "";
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
      *changed = first_changed(paths, opened);
    }
    report();
  });
}

}  // namespace paddock
