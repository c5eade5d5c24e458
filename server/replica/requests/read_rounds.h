// ReadRounds: no read shows less than was answered to anybody, anywhere, before it was asked for
// (paddock.linearizableReads). It waits until a quorum has shown that it follows this server's leader still.
// One question serves all reads of a batch.
//
// The question is a sync where the leader is known to ask a quorum for its answer (zab::Serving), and
// otherwise a transaction that changes nothing.
//
// Owner: Replica. Front ends use the rounds whatever the setting is.
//
// Invariants
// 1. What a read waits for was asked for behind its arrival.
// 2. The requests of a connection are answered in order. What it asks to be written behind such a read is
//    under way meanwhile. Should that be committed first, it has proved as much: the read is answered just
//    before it is applied.
// 3. A question to a leader that is lost is asked anew of the next one.
#pragma once

#include <cstdint>
#include <deque>
#include <string_view>

#include "protocol/base/random.h"
#include "protocol/txn/txn.h"
#include "server/replica/replica_state.h"
#include "server/replica/requests/read_path.h"

namespace paddock::replica {

// Takes the place of the connection that asks, where the question is a round's. No connection has this
// number.
inline constexpr ConnectionId kReadRound{UINT64_MAX};

class ReadRounds {
 public:
  // Both must outlive it.
  ReadRounds(ReplicaState& replica, ReadPath& reads, Random random);

  // Whether the answer to such a request tells something of the tree.
  static bool concerns(client::OpCode type);
  // Requires: concerns(asked.type).
  void hold(ClientConnection& connection, const Asked& asked, std::string_view body);
  // Returns the number of a round that starts after this call.
  uint64_t want() { return wanted_ = asked_ + 1; }
  uint64_t last_done() const { return over_; }
  // At the end of each batch.
  void ask(Now now);
  // The oldest question has come back.
  void answered(Instant now);
  // This transaction is about to be applied.
  void before(const txn::TxnHeader& header, Instant now);

 private:
  void release(ClientConnection& connection, uint64_t round, Instant now);
  void submit(Now now);

  ReplicaState& replica_;
  ReadPath& reads_;
  // Rounds are numbered from 1.
  uint64_t wanted_ = 0;  // the last one that a read waits for
  uint64_t asked_ = 0;   // the last one that was asked for
  uint64_t over_ = 0;
  std::deque<uint64_t> under_way_;
  struct Waiting {
    uint64_t round;
    ConnectionId connection;
  };
  std::deque<Waiting> waiting_;
  uint64_t service_ = 0;  // ReplicaState::services_ended when it was asked
  uint32_t last_number_;  // of a transaction
};

}  // namespace paddock::replica
