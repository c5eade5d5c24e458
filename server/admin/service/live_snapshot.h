// LiveSnapshot streams the state of a running server in ZooKeeper's snapshot format. It first waits for a
// read round, and then brings the checkpoint up to date. The file therefore has every write that any server
// had acknowledged before the request. Without a quorum, it has what this server has applied, and is marked.
//
// Owner: the host. Loop thread, but for what Opened gives out.
//
// Invariants
// 1. One at a time. It ends with its last piece, or when nobody can ask for the next one any more.
// 2. What is held in memory of it is one piece.
// 3. It waits for its first piece as long as the disk makes progress. The HTTP server limits the wait for the
//    later ones, which the store delivers several times a second.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "server/http/messages.h"
#include "server/replica/replica.h"
#include "server/store/java/java_snapshot_stream.h"
#include "server/store/store.h"

namespace paddock {

class LiveSnapshot {
 public:
  struct Opened {
    Zxid zxid;
    http::Chunks pieces;
    bool may_be_stale = false;  // no quorum has confirmed it, so it can lack acknowledged writes
  };
  // A fault is a sentence for the client.
  using OnOpened = std::function<void(Result<Opened>)>;

  // `step`: carries out what the replica wants done.
  LiveSnapshot(boost::asio::io_context& io, replica::Replica& replica, store::Store& store,
               std::function<void()> step);

  // False: another one is under way. Otherwise `on_opened` is called once.
  [[nodiscard]] bool begin(OnOpened on_opened);
  // `has_progressed`: as store::DiskProgress::of_images.
  void tick(bool has_progressed);
  // A delta is on its way to the checkpoint.
  void note_delta(Zxid applied) { last_delta_ = applied; }
  // False: it is a learner's.
  [[nodiscard]] bool take(const store::SnapshotPiece& piece);

 private:
  struct Run {
    uint64_t id = 0;
    OnOpened on_opened;
    std::chrono::steady_clock::time_point progressed_at;
    std::optional<uint64_t> round = {};  // none without a leader
    bool has_ended_round = false;
    Zxid wanted = {};
    bool may_be_stale = false;
    store::JavaSnapshotStream file = {};
    std::optional<http::Chunk> ready = {};  // that nobody has asked for yet
    std::function<void(http::Chunk)> waiting = {};
    bool is_reading = false;
    bool is_read = false;  // to its end
  };
  // Whoever can ask for more holds it.
  class Reader;

  void await_round();
  void continue_later(void (LiveSnapshot::*stage)());
  void reach_checkpoint();
  bool is_reached() const;
  void read_on();
  void give(uint64_t id, std::function<void(http::Chunk)> deliver);
  void fail(Fault fault);
  void end(uint64_t id);

  boost::asio::io_context& io_;
  replica::Replica& replica_;
  store::Store& store_;
  const std::function<void()> step_;
  boost::asio::steady_timer pause_;
  std::optional<Run> run_;
  uint64_t last_id_;
  Zxid last_delta_;
};

}  // namespace paddock
