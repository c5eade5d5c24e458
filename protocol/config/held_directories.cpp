#include "protocol/config/held_directories.h"

#include <atomic>
#include <cerrno>
#include <filesystem>
#include <map>
#include <memory>
#include <mutex>
#include <system_error>

namespace paddock::owned_files {
namespace {

struct HeldDirectory {
  std::string spelling;  // a relative path may be the only way to reach the directory
  std::shared_ptr<const OpenDirectory> directory{};
};

std::atomic<bool> is_holding = false;
std::mutex held_mutex;
// By comparable_path(), so that a directory precedes those inside it.
std::map<std::string, HeldDirectory> held_by_path;

// Absolute, with a slash after each component. ".." stays, because a link may precede it.
std::string comparable_path(const std::string& path) {
  std::error_code unknown;
  const std::filesystem::path absolute = std::filesystem::absolute(path, unknown);
  std::string text = unknown ? "" : "/";
  for (const std::filesystem::path& part : absolute.relative_path()) {
    if (!part.empty() && part != ".") text += part.native() + "/";
  }
  return text;
}

std::string path_below(const std::string& directory, const std::string& path) {
  return path == directory ? "." : path.substr(directory.size(), path.size() - directory.size() - 1);
}

}  // namespace

HeldDirectories::HeldDirectories(const std::vector<std::string>& paths) {
  const std::lock_guard lock(held_mutex);
  for (const std::string& path : paths) held_by_path.try_emplace(comparable_path(path), HeldDirectory{path});
  held_by_path.erase("");
  is_holding = true;
}

HeldDirectories::~HeldDirectories() {
  const std::lock_guard lock(held_mutex);
  is_holding = false;
  held_by_path.clear();
}

PathStart start_of(const std::string& path) {
  if (!is_holding) return {nullptr, path};
  const std::string wanted = comparable_path(path);
  std::shared_ptr<const OpenDirectory> base;
  std::string base_path;
  const std::lock_guard lock(held_mutex);
  for (auto& [held_path, held] : held_by_path) {
    if (!wanted.starts_with(held_path)) continue;
    if (!held.directory)
      held.directory = open_directory({base, base ? path_below(base_path, held_path) : held.spelling});
    if (!held.directory) {
      const int error = errno;
      if (wanted != held_path) return {nullptr, path, error};
      break;  // the caller may be about to create it
    }
    base = held.directory;
    base_path = held_path;
  }
  return {base, base ? path_below(base_path, wanted) : path};
}

}  // namespace paddock::owned_files
