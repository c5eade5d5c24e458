#include "client/tools/stopped_store.h"

#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <tuple>
#include <vector>

namespace paddock::client::tools {

void give_to_owner(const ServerPlace& place, const std::string& name) {
  namespace fs = std::filesystem;
  struct stat owner {};
  if (geteuid() != 0 || stat(place.data_dir.c_str(), &owner) != 0 || owner.st_uid == 0) return;
  const auto give = [&](const fs::path& path) {
    std::ignore = lchown(path.c_str(), owner.st_uid, owner.st_gid);
  };
  std::vector<fs::path> tops = {fs::path(place.data_dir) / name, fs::path(place.data_dir) / "version-2"};
  if (!place.log_dir.empty()) tops.push_back(fs::path(place.log_dir) / name);
  for (const fs::path& top : tops) {
    std::error_code error;
    if (fs::is_symlink(top, error)) continue;
    give(top);
    for (fs::recursive_directory_iterator entry(top, error), end; !error && entry != end;
         entry.increment(error)) {
      give(entry->path());
    }
  }
}

}  // namespace paddock::client::tools
