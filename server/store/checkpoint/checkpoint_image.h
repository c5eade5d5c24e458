// A point-in-time image of the checkpoint, as the stream that a learner gets (docs/protocol/quorum.md 7.2),
// piece by piece. The checkpoint goes on being written meanwhile, and keeps the image's tables on disk.
//
// Owner: the reading thread; opened on the checkpoint thread. Must be gone before the checkpoint is.
//
// The stream begins with the sessions and the table of ACL lists, which the checkpoint does not have. A first
// pass over the entries therefore collects the sessions and numbers the lists. It also verifies the digest,
// so no byte of a wrong state leaves the server.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include "protocol/base/bytes.h"
#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "protocol/quorum/snapshot_stream.h"

namespace paddock::store {

class Env;
class TableScan;
struct Table;

class CheckpointImage {
 public:
  static constexpr size_t kPieceBytes = 1 << 20;

  // `tables` hold the state at `zxid`.
  CheckpointImage(Env& env, std::string directory, std::vector<std::shared_ptr<Table>> tables, Zxid zxid,
                  std::function<bool(const Fault&)> report);
  ~CheckpointImage();
  CheckpointImage(const CheckpointImage&) = delete;
  CheckpointImage& operator=(const CheckpointImage&) = delete;

  Zxid zxid() const { return zxid_; }
  // The next at most kPieceBytes; empty after the last. A fault is an I/O error or corruption.
  Result<Bytes> next();
  // Passes a fault of next() to the checkpoint. True if that will be repaired.
  bool report(const Fault& fault) const { return report_(fault); }
  // All has been given out.
  bool at_end() const { return written_ && ready_.empty(); }

 private:
  Status write_head();
  void write_acls();
  Status write_nodes();
  Fault malformed(std::string_view key) const;

  // Fixed at construction.
  Env& env_;
  const std::string directory_;
  const std::vector<std::shared_ptr<Table>> tables_;
  const Zxid zxid_;
  const std::function<bool(const Fault&)> report_;

  std::unique_ptr<TableScan> nodes_;                  // none before the head is written
  std::unordered_map<std::string, int64_t> acl_ids_;  // by the encoded list
  std::string ready_;
  quorum::SnapshotWriter writer_{ready_};
  bool written_ = false;
};

}  // namespace paddock::store
