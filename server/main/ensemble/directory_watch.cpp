#include "server/main/ensemble/directory_watch.h"

#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <thread>

#include "protocol/config/owned_files.h"
#include "protocol/errands/stray_thread.h"
#include "server/logging/logger.h"
#include "server/system/image.h"

namespace paddock {
namespace {

constexpr auto kDirectoryCheckInterval = std::chrono::seconds(1);

}  // namespace

std::vector<std::string> data_directories(const store::DataDirs& dirs) {
  return {dirs.roots().data, dirs.roots().log, dirs.store().data, dirs.store().log};
}

void OpenedDirectories::locate_before_opening(const store::DataDirs& dirs) {
  paths_ = data_directories(dirs);
  current_.clear();
  locate_created();
}

void OpenedDirectories::locate_created() {
  for (const std::string& path : paths_) {
    struct stat status {};
    if (owned_files::examine(path, status) == 0) current_.try_emplace(path, status.st_dev, status.st_ino);
  }
}

bool OpenedDirectories::has_changed(const std::string& path) const {
  const auto before = current_.find(path);
  struct stat status {};
  if (::stat(path.c_str(), &status) == 0)
    return before == current_.end() || before->second != std::pair(status.st_dev, status.st_ino);
  const bool is_missing = errno == ENOENT || errno == ENOTDIR;
  return is_missing && before != current_.end() && owned_files::examine(path, status) == 0 &&
         status.st_nlink > 0;
}

std::string OpenedDirectories::changed_path() const {
  const auto found = std::ranges::find_if(paths_, [this](const auto& path) { return has_changed(path); });
  return found == paths_.end() ? "" : *found;
}

DirectoryWatch::DirectoryWatch(boost::asio::io_context& io, OpenedDirectories opened,
                               std::function<void()> on_change)
    : inbox_(io.get_executor()) {
  const auto changed = std::make_shared<std::string>();
  auto report = inbox_.expect([changed, on_change = std::move(on_change)] {
    logging::warn("directory_changed",
                  {{"directory", absolute_directory(*changed)},
                   {"consequence",
                    "a mount or a rename has hidden the files that this server has open, so it restarts"}});
    on_change();
  });
  is_watching_ = errands::start_stray_thread(
      [changed, report = std::move(report), is_closed = is_closed_, opened = std::move(opened)] {
        while (changed->empty()) {
          std::this_thread::sleep_for(kDirectoryCheckInterval);
          if (*is_closed) return;
          *changed = opened.changed_path();
        }
        report();
      });
}

}  // namespace paddock
