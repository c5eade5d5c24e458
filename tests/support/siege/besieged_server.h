// BesiegedServer: one server of an ensemble, as its host runs it, whose peers say whatever the bytes say. Its
// disk is quick, its clients write. What must hold is what it checks itself: no CHECK ends it, whoever lies.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "protocol/quorum/snapshot_stream.h"
#include "tests/support/replica/test_replica.h"
#include "tests/support/siege/byte_source.h"

namespace paddock::siege {

class BesiegedServer {
 public:
  // The first bytes say which server it is, and what it holds.
  explicit BesiegedServer(ByteSource& script);

  // One thing that a peer, a client, the disk or the clock does.
  void step();

 private:
  // As its host knows it.
  struct Link {
    bool opened_here = false;
    bool up = false;
    std::optional<quorum::SnapshotScanner> snapshot;  // it sends its state, and packets again behind that
  };
  using Links = std::map<LinkId, Link>;

  void hear_vote();
  void change_mesh();
  void accept_learner();
  void answer_dial();
  void lose_link();
  void hear_packet();
  void hear_snapshot(Links::iterator link, std::string_view bytes);
  void write();
  void pass_time();
  void answer_reads();

  Zxid zxid();
  std::string data_of(quorum::PacketType type, Zxid zxid);
  Links::iterator some_link(bool up);
  void lose(Links::iterator link);
  void settle();
  void carry_out(const zab::Ready& ready);

  ByteSource& script_;
  Now now_{Instant{1'000'000'000}, WallTime{1'700'000'000'000}};
  std::unique_ptr<replica::TestReplica> replica_;
  Links links_;
  bool listening_ = false;
  uint64_t last_link_ = uint64_t{1} << 63;
  bool has_client_ = false;
  int32_t xid_ = 0;
  std::vector<store::HistoryRead> history_reads_;
  std::vector<store::SnapshotRead> snapshot_reads_;
};

}  // namespace paddock::siege
