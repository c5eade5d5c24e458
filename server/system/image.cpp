#include "server/system/image.h"

#include <algorithm>
#include <fstream>
#include <string_view>

#include "protocol/base/text.h"

namespace paddock {
namespace {

// The kernel writes a space, a tab, a newline and a backslash as three octal digits.
std::string unescaped_mount_path(std::string_view text) {
  std::string path;
  while (!text.empty()) {
    const auto code = text.front() == '\\' ? parse_number(text.substr(1, 3), 8) : std::nullopt;
    path += code ? static_cast<char>(*code) : text.front();
    text.remove_prefix(code ? std::min<size_t>(4, text.size()) : 1);
  }
  return path;
}

// Docker and Podman keep such a volume in ID/_data, and containerd in volumes/ID.
bool is_anonymous_volume(const std::filesystem::path& source) {
  constexpr size_t kIdDigits = 64;
  const bool is_dockers = source.filename() == "_data";
  const std::string id = (is_dockers ? source.parent_path() : source).filename();
  return (is_dockers || source.parent_path().filename() == "volumes") && id.size() == kIdDigits &&
         id.find_first_not_of("0123456789abcdef") == std::string::npos;
}

Mount::Kind mount_kind(std::string_view point, std::string_view source, std::string_view file_system) {
  if (point == "/") return Mount::Kind::layer;
  if (file_system == "tmpfs" && source == "/") return Mount::Kind::memory;
  if (source.find("/kubernetes.io~empty-dir/") != std::string_view::npos) return Mount::Kind::temporary;
  if (!is_anonymous_volume(source)) return Mount::Kind::lasting;
  const bool is_declared = point == kImageDataVolume || point == kImageLogVolume;
  return is_declared ? Mount::Kind::declared : Mount::Kind::temporary;
}

}  // namespace

bool runs_in_image() {
  std::error_code unknown;
  return std::filesystem::exists("/usr/share/paddock/image/docker-entrypoint.sh", unknown);
}

std::string absolute_directory(const std::filesystem::path& directory) {
  std::error_code unknown;
  std::string path = std::filesystem::absolute(directory, unknown).lexically_normal();
  if (unknown) return directory;
  if (path.size() > 1 && path.back() == '/') path.pop_back();
  return path;
}

bool is_same_directory(const std::filesystem::path& one, const std::filesystem::path& other) {
  std::error_code unknown;
  return absolute_directory(one) == absolute_directory(other) ||
         std::filesystem::equivalent(one, other, unknown);
}

MountTable::MountTable() {
  constexpr size_t kSource = 3;
  constexpr size_t kPoint = 4;
  constexpr size_t kOptions = 5;
  std::ifstream table("/proc/self/mountinfo");
  for (std::string line; std::getline(table, line);) {
    const std::vector<std::string_view> fields = split(line, ' ');
    // The type of the file system follows a variable number of optional fields.
    const auto dash = std::find(fields.begin(), fields.end(), "-");
    if (fields.size() <= kOptions || fields.end() - dash < 2) continue;
    mounts_.push_back({unescaped_mount_path(fields[kPoint]),
                       mount_kind(fields[kPoint], fields[kSource], dash[1]),
                       fields[kOptions].starts_with("ro")});
  }
}

Mount MountTable::holding(const std::filesystem::path& path) const {
  std::error_code unknown;
  const std::filesystem::path resolved = std::filesystem::weakly_canonical(path, unknown);
  const std::string wanted = absolute_directory(unknown ? path : resolved) + "/";
  Mount found;
  for (const Mount& mount : mounts_) {
    const bool is_below = wanted.starts_with(mount.point) && wanted[mount.point.size()] == '/';
    if (is_below && mount.point.size() >= found.point.size()) found = mount;
  }
  return found;
}

std::vector<std::string> MountTable::lasting_directories() const {
  std::vector<std::string> points;
  for (const Mount& mount : mounts_) {
    const std::string top = mount.point.substr(0, mount.point.find('/', 1));
    if (top == "/proc" || top == "/sys" || top == "/dev") continue;
    std::error_code unknown;
    if (mount.kind == Mount::Kind::lasting && !mount.is_read_only &&
        std::filesystem::is_directory(mount.point, unknown))
      points.push_back(mount.point);
  }
  return points;
}

}  // namespace paddock
