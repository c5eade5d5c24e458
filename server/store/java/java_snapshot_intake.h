// A snapshot file of Java's (java_snapshot.h), plain or gzipped, that comes piece by piece.
// JavaSnapshotParser gives its elements to a visitor, and keeps one of them in memory. JavaSnapshotIntake
// makes a state of them.
//
// Owner: whoever feeds it. One thread.
#pragma once

#include <zlib.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "protocol/quorum/snapshot_stream.h"
#include "server/store/java/java_snapshot.h"
#include "znode/checkpoint/snapshot_loader.h"
#include "znode/options.h"
#include "znode/state.h"

namespace paddock::store {

class JavaSnapshotParser {
 public:
  // `visitor` must outlive it. `max_buffer`: what a path, the data of a node, and an ACL list may have at
  // most.
  JavaSnapshotParser(quorum::SnapshotVisitor& visitor, int32_t max_buffer);
  ~JavaSnapshotParser();
  JavaSnapshotParser(const JavaSnapshotParser&) = delete;
  JavaSnapshotParser& operator=(const JavaSnapshotParser&) = delete;

  // `last`: the file ends here, and is whole and unharmed if that is ok. Nothing may be fed behind a fault.
  Status feed(std::string_view piece, bool last);
  // Uncompressed, so far.
  uint64_t bytes() const { return bytes_; }
  // As in JavaSnapshot. Requires: the last piece was fed.
  const std::optional<JavaSnapshotDigest>& digest() const { return digest_; }
  std::optional<Zxid> last_applied() const { return last_applied_; }

 private:
  enum class Packing { unknown, none, gzip };

  Status open(std::string_view piece);
  Status inflate_piece(std::string_view piece);
  Status take(std::string_view plain);
  Status finish();
  Status read_seal();

  quorum::SnapshotParser parser_;
  Packing packing_ = Packing::unknown;
  z_stream gzip_{};
  bool gzip_ended_ = false;
  std::string inflated_;
  std::string head_;  // in front of the elements
  std::string tail_;  // behind them
  uint64_t adler_;    // of what was read
  uint64_t bytes_ = 0;
  std::optional<JavaSnapshotDigest> digest_;
  std::optional<Zxid> last_applied_;
};

class JavaSnapshotIntake : private quorum::SnapshotVisitor {
 public:
  // `max_buffer`, feed() and bytes() are as in JavaSnapshotParser.
  JavaSnapshotIntake(const znode::Options& options, int32_t max_buffer,
                     znode::SnapshotLoader::Index index = znode::SnapshotLoader::Index::steadily);

  Status feed(std::string_view piece, bool last);
  // Requires: the last piece was fed.
  std::unique_ptr<znode::State> take_state() { return std::move(state_); }

  // The highest zxid that it names.
  Zxid newest() const { return newest_; }
  uint64_t bytes() const { return parser_.bytes(); }
  // It was written while transactions went on, and is no moment's tree.
  bool is_fuzzy() const { return is_fuzzy_; }

 private:
  Status session(const quorum::SessionTimeout& session) override;
  Status acl(const quorum::SnapshotAcl& acl) override;
  Status node(const quorum::SnapshotNode& node) override;
  void note(int64_t zxid) { newest_ = std::max(newest_, Zxid{zxid}); }

  std::unique_ptr<znode::State> state_;
  znode::SnapshotLoader loader_;
  JavaSnapshotParser parser_;
  Zxid newest_;
  bool is_fuzzy_ = false;
};

}  // namespace paddock::store
