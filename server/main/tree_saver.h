// TreeSaver answers the replica's SaveRequest. It writes the checkpoint as a ZooKeeper snapshot file,
// dataDir/paddock/diverged-<zxid>.snapshot. The server never reads or removes such a file.
//
// Owner: Host. Threads: the loop thread. The file is written by background tasks, one piece at a time.
//
// Invariants
// 1. A file with that name is complete and durable. A failure leaves nothing, and a crash leaves one
//    temporary file, which the next start removes.
// 2. A save begins only if the disk has room for it and for the snapshot that follows.
#pragma once

#include <boost/asio/io_context.hpp>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "protocol/errands/errands.h"
#include "server/replica/replica.h"
#include "server/store/java/java_snapshot_stream.h"
#include "server/store/store.h"

namespace paddock {

class TreeSaver {
 public:
  // The references must outlive it. `step` carries out what the replica wants done.
  TreeSaver(boost::asio::io_context& io, const std::string& data_dir, replica::Replica& replica,
            store::Store& store, std::function<void()> step);

  // Begins or abandons a save, as the replica requests.
  void tick();
  // False: the piece belongs to another reader.
  [[nodiscard]] bool take(const store::SnapshotPiece& piece);

 private:
  class Output;
  struct Save {
    uint64_t request = 0;
    std::shared_ptr<Output> output;
    store::JavaSnapshotStream stream = {};
  };

  void begin(uint64_t request);
  // Runs `work` in the background, and then `next` unless the work has failed or the save was abandoned.
  void run(std::function<Status()> work, std::function<void()> next);
  void read_piece(uint64_t request);
  void finish(const Result<std::string>& file);
  void close();

  const std::string directory_;
  replica::Replica& replica_;
  store::Store& store_;
  const std::function<void()> step_;
  errands::Errands tasks_;
  std::optional<Save> save_;
  bool has_task_ = false;  // one at a time, because all saves use the same temporary file
};

}  // namespace paddock
