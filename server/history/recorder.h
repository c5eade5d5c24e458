// Recorder writes the before-image of each node that a committed transaction changes.
//
// Owner: the replica. One thread. Pure: it produces batches, which the host passes to the HistoryStore.
//
// Invariants
// 1. A transaction is recorded when it is applied, never when it is proposed.
// 2. A transaction has at most one record for each path, however often it names the path.
// 3. The batches meet the invariants of batch.h.
// 4. The reserved subtree is not recorded, so that deleted etcd keys do not stay on the disk.
// 5. The batches of one take() exceed the room of set_memory() by about two batches at most. Transactions are
//    skipped instead, each as a whole, and a marker reports the gap.
// 6. Once the state is known to be corrupt, a transaction that changes a corrupt node is skipped likewise.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "protocol/base/time.h"
#include "protocol/txn/txn.h"
#include "server/history/batch.h"
#include "server/history/record.h"
#include "server/history/resume.h"
#include "server/history/step_detector.h"
#include "znode/state.h"
#include "znode/witness.h"

namespace paddock::history {

// The session that restores a backup. Its changes carry the timestamps of the backup's nodes.
inline constexpr SessionId kRestoreSession{0x72657374};

// The number of a client in the open batch. The client's connection stores it.
struct AuthorMark {
  uint64_t batch = 0;
  uint32_t number = 0;
  size_t identities = 0;  // how many were recorded; a connection only adds identities
};

// A client of this server. Both are null for a client of another server. The first identity is the address.
struct LocalAuthor {
  const znode::Identities* identities = nullptr;
  AuthorMark* mark = nullptr;
};

class Recorder : private znode::Witness {
 public:
  // With `resume`, recording starts after that point, also during the replay of the log. Without it,
  // recording starts at begin().
  explicit Recorder(const std::optional<ResumePoint>& resume);

  // Starts recording unless it is running. Requires: the state is exact (znode::State::caught_up).
  void begin(Zxid applied, WallTime now);
  // Stops recording, because a snapshot replaces the state.
  void end();
  // Gives the time (StepDetector::observe), and closes a batch whose records have waited for some seconds.
  void observe(Now now, bool is_live);

  // Sets the memory for the batches up to the next take(). `held_bytes`: of earlier batches. After a gap,
  // recording resumes when those take no more than the room that is left.
  void set_memory(size_t held_bytes, size_t room_bytes);

  // Requires: `txn` is applied next, to `state`, with the returned witness, which may be null. The arguments
  // stay valid until then.
  znode::Witness* before(const txn::Txn& txn, const znode::State& state, const LocalAuthor& client);

  // Closes the open batch, however small it is.
  void cut();
  // Returns the closed batches in order.
  std::vector<Batch> take();
  // Returns a copy of the open batch, or a marker at `applied` while nothing is recorded.
  std::shared_ptr<const Batch> open_batch(Zxid applied) const;
  std::optional<ClockStep> pending_step() const { return clock_.pending_step(); }

 private:
  enum class Effect { update, create_or_delete };
  struct Touched {
    std::string_view path;
    Effect effect = Effect::update;
    bool must_exist = false;  // before the transaction
  };
  static std::optional<Touched> touched_by(const txn::TxnBody& body);
  static std::vector<Touched> merge_by_path(const std::vector<Touched>& touched);

  void creates(const znode::HashedPath& path, znode::NodeIndex parent) override;
  void removes(const znode::HashedPath& path, znode::NodeIndex node) override;
  void changes(const znode::HashedPath& path, znode::NodeIndex node) override;

  bool changes_corrupt_node(const txn::Txn& txn) const;
  void prepare_batch(const txn::TxnHeader& header);
  void advance(const txn::TxnHeader& header);
  void skip(const txn::TxnHeader& header);
  void mark_gap();
  bool has_room_for(const std::vector<Touched>& named, const std::vector<znode::NodeIndex>& owned) const;
  static std::vector<Touched> named_by(const txn::TxnBody& body);
  void record_many(const txn::Txn& txn);
  void record_owned(std::vector<znode::NodeIndex> owned, const std::vector<Touched>& named);
  void record_part(const Touched& node);
  void find_and_record(std::string_view path, Effect effect);
  // `node` and `parent` may be kNoNode.
  void record(const znode::HashedPath& path, znode::NodeIndex node, znode::NodeIndex parent, Effect effect);
  size_t shared_with_last(std::string_view path, znode::NodeIndex parent, Effect effect);
  uint32_t number_of(Author& author);
  void close_batch(const Span& next);
  void start_batch(const Span& span);

  bool is_recording_ = false;
  StepDetector clock_;
  WallTime observed_;
  uint64_t batch_number_ = 0;
  Batch batch_;
  std::optional<Instant> flush_at_;
  std::optional<RecordWriter> writer_;  // into batch_.records
  // The parent in the last record, which the next record often shares. Cleared after a multi, which may have
  // deleted it.
  struct LastParent {
    znode::NodeIndex node = znode::kNoNode;
    size_t bytes = 0;      // of its path, including the final slash
    bool has_key = false;  // in batch_.keys
  };
  LastParent last_parent_;
  std::vector<Batch> batches_;
  size_t closed_bytes_ = 0;  // the memory of batches_
  size_t room_bytes_ = SIZE_MAX;
  // While transactions are skipped, batch_ is empty and follows them.
  struct Gap {
    Zxid after;  // or the last marker
    bool has_marker = false;
  };
  std::optional<Gap> gap_;
  // The current transaction
  const txn::TxnHeader* header_ = nullptr;
  int64_t time_ms_ = 0;
  bool is_split_ = false;
  const znode::State* state_ = nullptr;
  LocalAuthor client_;
  std::string user_;
};

}  // namespace paddock::history
