// Forwarding: a learner's way of a write: to the leader as a REQUEST, and back as a transaction
// (docs/protocol/quorum.md 8.2).
//
// Invariants
// 1. One REQUEST comes back as exactly one transaction, in order: the oldest of those under way is the next
//    to come back. It is known by session and cxid; what does not match came from another server.
// 2. Syncs come back in their own order, as SYNC packets.
// 3. Steps of a restore are no writes here: what comes of them is known by their session (restore_run.h).
//    The same holds for the requests of front ends (front_end_link.h).
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <vector>

#include "protocol/base/bytes.h"
#include "protocol/base/ids.h"
#include "protocol/client/opcode.h"
#include "protocol/txn/txn.h"
#include "server/replica/requests/submission.h"
#include "server/replica/requests/unfinished.h"

namespace paddock::replica {

class Forwarding {
 public:
  // What a REQUEST carries.
  struct Request {
    Bytes data;
    Bytes authinfo;  // encoded; empty: null
  };
  // It is to be sent at once.
  Request forward(const Submission& submission);

  // A transaction was applied. The connection that waits for it; none if nobody here does.
  ConnectionId applied(const txn::TxnHeader& header);
  // A SYNC came. None also if no sync is under way: a leader that sends one is none of ours to judge.
  ConnectionId synced();
  // Writes of `session` that are under way will be reported to `connection` from now on. Returns how many.
  size_t adopt(SessionId session, ConnectionId connection);

  // Those that did not come back, oldest first.
  std::vector<Unfinished> take_writes();
  void reset();
  // Of the writes that have not come back, with their identities.
  size_t bytes() const { return bytes_; }
  bool idle() const { return writes_.empty() && syncs_.empty(); }

 private:
  struct Write {
    Submission submission;  // its `body` is not valid
    Bytes data;             // as it was sent
    size_t bytes = 0;
  };
  Bytes authinfo_of(const Submission& submission);

  std::deque<Write> writes_;
  size_t bytes_ = 0;
  std::deque<ConnectionId> syncs_;
  // The last identities and how they are sent: requests resemble each other
  SharedIdentities identities_;
  Bytes authinfo_;
};

}  // namespace paddock::replica
