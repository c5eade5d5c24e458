// DirectoryFiles: a stopped server's directory as real files on a faulty file system, for the commands of
// server/recovery. Running servers use the faster DiskImage, so this converts in both directions.
#pragma once

#include <functional>
#include <memory>

#include "server/recovery/context.h"
#include "tests/sim/disk_image.h"
#include "tests/support/disks/faulty_env.h"

namespace paddock::sim {

class DirectoryFiles {
 public:
  using Command = std::function<Status(const recovery::Context&, const store::DataDirs&)>;

  // Empty. `random` decides whether the log has a directory of its own.
  explicit DirectoryFiles(Random random);

  // Requires: nothing was written yet.
  void write(const DiskImage& image);
  // What a server would find at its start, through store::open_store(). Changes nothing.
  Result<DiskImage> read() const;

  // Runs the command to its end, and then cuts the power.
  Status run(const Command& command, WallTime now);
  // Runs the command until it is killed or loses power, at a random one of its operations.
  void interrupt(const Command& command, WallTime now);

 private:
  Status write_files(const DiskImage& image);

  Random random_;
  store::DataDirs place_;
  std::unique_ptr<store::FaultyEnv> env_ = std::make_unique<store::FaultyEnv>();
};

}  // namespace paddock::sim
