// A point-in-time image of the checkpoint, as the stream that a learner gets (docs/protocol/quorum.md 7.2),
// piece by piece. The checkpoint goes on being written meanwhile, and keeps the image's tables on disk.
//
// Owner: the reading thread; opened on the checkpoint thread. Must be gone before the checkpoint is.
//
// The stream begins with the sessions and the table of ACL lists, which the checkpoint does not have. A first
// pass over the entries therefore collects the sessions and numbers the lists. It also verifies the digest,
// so no byte of a wrong state leaves the server.
//
// Both passes read in short steps. After a mass deletion, the second one can skip obsolete entries for
// minutes without any output, and the stream has no filler. The image therefore holds some bytes back, with
// which its owner can show the receiver that the stream is alive.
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
class TableVerifier;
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
  // Reads about one block of the tables. A fault is an I/O error or corruption. Requires: !has_piece().
  Status advance();
  bool has_piece() const { return written_ || ready_.size() >= kPieceBytes + kHeldBackBytes; }
  // The next kPieceBytes, or the rest; empty after the last. Requires: has_piece().
  Bytes take_piece() { return take(kPieceBytes); }
  // The next byte; empty if all that was read has been taken.
  Bytes take_byte() { return take(1); }
  // Passes a fault of advance() to the checkpoint. True if that will be repaired.
  bool report(const Fault& fault) const { return report_(fault); }
  // All has been given out.
  bool at_end() const { return written_ && ready_.empty(); }

 private:
  static constexpr size_t kHeldBackBytes = 64 << 10;  // at four a second, they last for four hours

  Bytes take(size_t bytes);
  Status verify_some();
  void write_acls();
  Status write_nodes();
  Fault malformed(std::string_view key) const;

  // Fixed at construction.
  Env& env_;
  const std::string directory_;
  const std::vector<std::shared_ptr<Table>> tables_;
  const Zxid zxid_;
  const std::function<bool(const Fault&)> report_;

  std::unique_ptr<TableVerifier> verifier_;           // during the first pass
  std::vector<quorum::SessionTimeout> sessions_;      // likewise
  std::unique_ptr<TableScan> nodes_;                  // none before the head is written
  std::unordered_map<std::string, int64_t> acl_ids_;  // by the encoded list
  std::string ready_;
  quorum::SnapshotWriter writer_{ready_};
  bool written_ = false;
};

}  // namespace paddock::store
