// The thread that reads old history and snapshots for learners, so that neither the log nor the checkpoint
// nor the loop waits for it. The log's files and the checkpoint may be read while their owners write.
//
// Invariants
// 1. The log above a snapshot's image stays from before the image is opened until it is closed, or until a
//    read of the log moves its pin forward.
// 2. Each read of an open image is answered by one piece, in order. When the store changes its base
//    (contract.h), images end: reads of them that are not answered yet never are. One that has delivered
//    nothing is opened again instead.
// 3. What looks like damage in a log that has been cut meanwhile is read again from the log as it is then.
// 4. A reader that meets corruption reports it. An image that has delivered nothing then waits for the
//    repair, any other image fails, and a read of the log finds a hole.
// 5. Images take turns with all other reads. One that has begun to deliver never stays silent for long while
//    the disk responds: it delivers a single byte if its next piece takes longer.
// 6. A learner's image that is closed before its first piece is prepared further, and the next learner gets
// it.
//    Apache ZooKeeper accepts no sign of life before SNAP, so it gives up on a slow disk and tries again.
#pragma once

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <thread>
#include <variant>

#include "server/store/checkpoint/checkpoint_image.h"
#include "server/store/contract.h"
#include "server/store/env.h"
#include "server/store/fatal.h"
#include "server/store/log/log_pins.h"
#include "server/store/log/log_view.h"

namespace paddock::store {

class ReadThread {
 public:
  using OnImage = std::function<void(std::unique_ptr<CheckpointImage>)>;
  struct Hooks {
    std::function<LogView()> log_view;
    std::function<void(OnImage)> open_image;  // calls back once, on any thread
    std::function<void(HistoryFetched)> history_fetched;
    std::function<void(SnapshotPiece)> snapshot_piece;
    std::function<void()> suspect_log = {};  // not set: corruption of the log is fail-stop
  };
  ReadThread(Env& env, LogPins& pins, Hooks hooks, Fatal& fatal);
  ~ReadThread();
  ReadThread(const ReadThread&) = delete;
  ReadThread& operator=(const ReadThread&) = delete;

  void read(const HistoryRead& wanted) { add(wanted); }
  void read(const SnapshotRead& wanted) { add(wanted); }
  // Ends all images that are open; returns when none is. Those that are being opened will be. Any thread.
  void drop_images();
  // The repair that images wait for has failed, so they fail too. Any thread.
  void fail_waiting_images() { add(FailWaiting{}); }
  // Forgets what waits, ends all images, joins.
  void stop();

 private:
  using Clock = std::chrono::steady_clock;

  struct Opened {
    uint64_t id;
    std::shared_ptr<CheckpointImage> image;
  };
  struct Turn {
    uint64_t id;
  };
  struct DropImages {};
  struct FailWaiting {};
  using Task = std::variant<HistoryRead, SnapshotRead, Opened, Turn, DropImages, FailWaiting>;

  struct Image {
    std::shared_ptr<CheckpointImage> image;  // none while it is being opened
    size_t reads = 0;                        // that wait for it
    bool has_begun = false;
    bool ended = false;  // it has failed, or its base is gone: no read is answered any more
    bool is_for_learner = false;
    bool has_turn = false;  // in the queue
    Clock::time_point delivered_at;
    std::optional<Clock::time_point> unclaimed_until;  // invariant 6
  };

  void add(Task task);
  void run();
  void work_off(Task task);
  void work(const HistoryRead& wanted);
  void work(const SnapshotRead& wanted);
  LogView& move_pin(const HistoryRead& wanted);
  void work(Opened& opened);
  void work(const DropImages&);
  void work(const FailWaiting&);
  void work(const Turn& turn);
  void close(uint64_t id);
  bool claim(uint64_t id);
  std::optional<Clock::time_point> expire_unclaimed();
  void answer(uint64_t id, Image& image);
  void deliver(uint64_t id, Image& image, Bytes bytes);
  void open(uint64_t id);
  void fail(uint64_t id, Image& image, const Fault& fault);

  // Fixed at construction.
  Env& env_;
  LogPins& pins_;
  const Hooks hooks_;
  Fatal& fatal_;

  std::map<uint64_t, Image> images_;  // the thread's
  // The thread's, by pin. A new view waits for a sync of the log, so a reader that took one for each piece
  // could be slower than the writers.
  std::map<uint64_t, LogView> views_;

  // Protected by mutex_.
  std::mutex mutex_;
  std::condition_variable wake_;
  std::condition_variable dropped_;
  std::deque<Task> tasks_;
  size_t drops_wanted_ = 0;
  bool stopping_ = false;
  bool stopped_ = false;

  std::thread thread_;  // last: it uses all above
};

}  // namespace paddock::store
