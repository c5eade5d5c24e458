// The thread that owns the write-ahead log: takes work in order, writes all appends that have gathered
// meanwhile as one group, and says what is durable.
//
// Invariants
// 1. Work is done in the order of submit(); persisted(seq) is told only when seq and all before it are
//    durable. Only a disk test, which changes nothing, begins at once on a thread of its own.
// 2. The log is touched by one thread at a time: this one, or a submit() or admit_snapshot() that holds
//    the mutex while it has no work.
// 3. A segment goes only when a checkpoint point at or above its end has been noted durably, and another
//    after it, and nobody has pinned it. Above the soft limit of the budget (space_budget.h) one
//    checkpoint point is enough, and above the hard limit pins are ignored.
// 4. While a base is staged, appends go to it, and none of that is told before SnapshotEnd has made it the
//    base, or SnapshotAbandon has removed it.
//
// After a storage error nothing is done any more: the process is about to end.
#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <functional>
#include <future>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "protocol/base/summary.h"
#include "server/store/contract.h"
#include "server/store/copy/retention.h"
#include "server/store/directory/metadata_files.h"
#include "server/store/env.h"
#include "server/store/fatal.h"
#include "server/store/log/end_record_thread.h"
#include "server/store/log/log_pins.h"
#include "server/store/log/log_view.h"
#include "server/store/log/spare_segment.h"
#include "server/store/log/wal.h"
#include "server/store/snapshot/received_base.h"
#include "server/store/space_budget.h"

namespace paddock::store {

// How appends gather to groups that are written at once.
struct LogGroups {
  Summary waits_us;  // from the hand-over of a group's first append to the beginning of the write
  Summary appends;
  SlowGroups slow;
};

class LogThread {
 public:
  struct Options {
    StoreDirectories directories;
    WalOptions wal;
    size_t inline_write_under_us = 0;
    bool damaged = false;           // Recovered::damage
    SpareSegment* spare = nullptr;  // outlives the thread; none: the log makes its segments itself
    SpaceGauge free_bytes = unknown_space;  // StoreOptions::free_log_bytes
    MetadataFiles* metadata = nullptr;          // outlives the thread; none: no copies are kept
    CheckpointOptions checkpoint = {};
    std::shared_ptr<Retention> retention = {};  // of the log's volume; null: nothing is kept for copies
    uint64_t last_base_number = 0;  // OpenedStore::last_base_number
  };
  struct Hooks {
    std::function<void(DiskSeq)> on_persisted;
    std::function<void(Zxid)> on_durable;              // the log is durable up to here
    std::function<void(const Base&)> on_base;          // this is the base now, the one before is gone
    std::function<bool()> checkpoint_awaits_log = {};  // it cannot advance before more is logged
  };
  // `wal`: of `base`. `noted`: the checkpoint point that it holds already.
  LogThread(Env& env, std::unique_ptr<Wal> wal, const Base& base, Zxid noted, Options options,
            const LogPins& pins, Hooks hooks, Fatal& fatal);
  ~LogThread();
  LogThread(const LogThread&) = delete;
  LogThread& operator=(const LogThread&) = delete;

  void submit(std::vector<LogWork> work, CommitPoint commit, bool may_wait);
  // To be noted with the next group, if `base` is still in use. Any thread.
  void checkpoint_reached(const Base& base, Zxid applied);
  // The checkpoint of `base` is whole, its snapshot is not needed. To be told before it is reached. Any
  // thread.
  void base_filled(const Base& base);
  // The log as it is between two groups. Waits for one. Requires: one caller at a time, before stop().
  LogView view();
  // Runs `task` on the log's thread between two groups, and waits for it. The task receives the checkpoint
  // point that the log has noted. Its fault is fail-stop. Requires: one caller at a time, before stop().
  using Task = std::function<Status(Wal& wal, Zxid checkpoint)>;
  void maintain(const Task& task);
  // See Store::admit_snapshot(). The thread of submit().
  std::optional<uint64_t> admit_snapshot(uint64_t submitted_bytes, uint64_t more_bytes);
  // Wakes an idle log if files that it keeps for copies have expired. Any thread.
  void check_expiry();
  // Returns when all work handed in so far is done.
  void drain();
  // Finishes the work, notes what is to be noted, joins.
  void stop();

  // Any thread.
  uint64_t tail_bytes() const { return tail_bytes_; }          // of log above the noted checkpoint point
  bool needs_checkpoint() const { return needs_checkpoint_; }  // to stay within the budget
  uint64_t disk_bytes() const { return disk_bytes_; }
  uint64_t syncs() const { return syncs_; }
  int64_t last_sync_us() const { return last_sync_us_; }
  Summary sync_times_us() const;
  LogGroups groups() const;
  size_t waiting() const;  // pieces of work

 private:
  struct Notes {
    Zxid commit;
    Zxid checkpoint;
    uint64_t base = 0;  // that the checkpoint is of
    friend bool operator==(const Notes&, const Notes&) = default;
  };

  void run();
  void wait_for_work(std::unique_lock<std::mutex>& lock);
  void work_off(std::vector<LogWork>& work, const Notes& notes);
  bool do_one(const LogWork& work);
  Status carry_out(const Append& append);
  Status carry_out(const Truncate& truncate);
  Status carry_out(const WriteEpochs& epochs);
  Status carry_out(const Fence& fence);
  Status carry_out(const SnapshotBegin& begin);
  Status carry_out(const SnapshotChunk& chunk);
  Status carry_out(const SnapshotEnd& end);
  Status carry_out(const SnapshotAbandon& abandon);
  Status drop_staged();
  Status make_room();
  Status begin_retention();
  Status update_metadata(const std::function<Status()>& write) const;
  Status write_epoch_files(const WriteEpochs& epochs);
  Status test_disk() const;
  void run_task(const Task& task, const Notes& notes);
  void note_filled(const Base& base);
  bool write_group(Notes notes);
  Zxid await_checkpoint();
  Status enforce_budget();
  void update_budget();
  Status write_notes(const Notes& notes);
  void publish();
  bool may_write_inline(const std::vector<LogWork>& work) const;

  // Fixed at construction.
  Env& env_;
  const Options options_;
  const ReceivedBase::Options receiving_;
  const LogPins& pins_;
  const Hooks hooks_;
  Fatal& fatal_;

  mutable std::mutex metadata_mutex_;  // held in update_metadata()

  // The log's: see invariant 2.
  Base base_;
  std::unique_ptr<Wal> wal_;
  EndRecordThread end_record_thread_;  // uses wal_
  std::unique_ptr<ReceivedBase> staged_;
  ReceivedBase::Plan next_plan_;
  uint64_t last_number_;  // of a base, staged ones included
  bool damaged_;  // until an epoch is current: then this server holds that epoch's whole history again
  std::vector<Append> group_;
  std::optional<std::chrono::steady_clock::time_point> group_since_;  // nothing: it did not wait
  Notes written_;
  Zxid previous_checkpoint_;
  uint64_t generation_ = 0;  // LogView's
  LogBudget budget_;
  uint64_t budget_segment_ = 0;  // the newest segment when budget_ was computed

  // Protected by mutex_.
  mutable std::mutex mutex_;
  std::condition_variable wake_;
  std::condition_variable idle_;
  std::vector<LogWork> pending_;
  std::chrono::steady_clock::time_point pending_since_;  // the first of it
  Notes wanted_;
  bool sleeping_ = false;
  bool timed_ = false;  // the sleep ends by itself
  bool busy_ = false;
  std::optional<Base> filled_;
  bool view_wanted_ = false;
  LogView view_;
  const Task* task_ = nullptr;
  bool expiry_wanted_ = false;
  bool stopping_ = false;
  std::future<Status> disk_test_;  // at most one runs ahead, so a hung disk collects no threads

  std::atomic<uint64_t> tail_bytes_ = 0;
  std::atomic<uint64_t> disk_bytes_ = 0;
  std::atomic<bool> is_snapshot_tight_ = false;  // ReceivedBase::is_short_of_space() of the latest one
  std::atomic<bool> over_budget_ = false;
  std::atomic<bool> needs_checkpoint_ = false;
  std::atomic<uint64_t> syncs_ = 0;
  std::atomic<int64_t> last_sync_us_ = 0;
  mutable std::mutex sync_times_mutex_;  // held for a moment alone
  Summary sync_times_us_;
  LogGroups groups_;

  std::thread thread_;  // last: it uses all above
};

}  // namespace paddock::store
