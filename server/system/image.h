// Detects Paddock's container image and the volumes of the container.
//
// Source: /proc/self/mountinfo. If that cannot be read, nothing counts as mounted. Threads: any.
#pragma once

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

namespace paddock {

// False for the packages and the archive, also if they run in some other container.
bool runs_in_image();

// The volumes that the Dockerfile declares for the data and the transaction log.
inline constexpr const char* kImageDataVolume = "/data";
inline constexpr const char* kImageLogVolume = "/datalog";

// Absolute, without "." and "..", and without a slash at the end. Symbolic links are kept.
std::string absolute_directory(const std::filesystem::path& directory);

// Also for directories that do not exist yet.
bool is_same_directory(const std::filesystem::path& one, const std::filesystem::path& other);

struct Mount {
  // A later kind is a better place for a new server's data.
  enum class Kind : uint8_t {
    layer,      // the container's own layer
    declared,   // an anonymous volume that the engine has created because the image declares it
    memory,     // a tmpfs
    temporary,  // another anonymous volume, or an emptyDir of Kubernetes
    lasting,    // a named volume, a bind mount, a persistent volume
  };

  std::string point = "/";
  Kind kind = Kind::layer;
  bool is_read_only = false;
};

// The mounts at the time of construction.
class MountTable {
 public:
  MountTable();

  // The mount that holds `path`, or would hold it if it were created.
  Mount holding(const std::filesystem::path& path) const;
  // The writable directories of kind `lasting`, without those that the engine mounts for the kernel.
  std::vector<std::string> lasting_directories() const;

 private:
  std::vector<Mount> mounts_;
};

}  // namespace paddock
