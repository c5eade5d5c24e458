// PendingRequests: the table of all requests that this server has for its leader, from their submission to
// their result. It matches transactions with requests, bounds the bytes in flight (rule "writers wait for a
// quorum"), and alone decides after a failover whether a request is in the history (rule "writes in flight").
//
// Owner: Core. Threads: the loop thread. An owner may submit and withdraw from its callbacks.
//
// Invariants
// 1. A leader makes one transaction of each write, in the order of a lane. Only the oldest write of a lane
//    can therefore match a transaction, and a withdrawn write stays in its lane until then.
// 2. When a role ends, the writes that were sent are in doubt. A lane that is in doubt sends nothing.
// 3. A write is resubmitted only if this server has applied every transaction since it sent the write, and no
//    leader can still propose it. That is certain after a transfer, and in a later epoch of another leader
//    or of a Paddock one.
// 4. Otherwise ordered writes are lost. Independent writes first wait for a barrier, a sync that the leader
//    answers after everything that it holds.
//
// Example. A follower has sent ZooKeeper's writes z1 and z2 and etcd's e1 in epoch 5, and the leader fails.
//   The catch-up contains z1.           match() returns it, and its client gets the response.
//   Any Paddock server leads epoch 6.   z2 and e1 are not in the history, and are sent again.
//   Or the leader still has epoch 5.    It may have kept its queue. z2 is lost, and e1 waits for the barrier.
//   Or the catch-up is a snapshot.      It hides what it contains, so all three are lost.
#pragma once

#include <boost/container/deque.hpp>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "protocol/base/bytes.h"
#include "protocol/txn/txn.h"
#include "server/replica/api/front_end.h"
#include "server/replica/api/request.h"

namespace paddock::replica {

// The way to the leader in the current role.
class Route {
 public:
  // Returns the packet that ends with the request's body, if it has made one.
  virtual Bytes send(const Request& request, Now now) = 0;

 protected:
  ~Route() = default;
};

struct Origin {
  RequestOwner* owner = nullptr;  // null: nobody on this server waits for the request
  uint64_t tag = 0;
};

class PendingRequests final : private RequestOwner {
 public:
  // `server` must outlive the table. Ordered and independent writes each have `window_bytes`, so that neither
  // kind can starve the other. `standalone`: ordered writes have no window, and are never sent again.
  // `random` tells this process from earlier ones.
  PendingRequests(const ServerState& server, size_t window_bytes, bool standalone, uint32_t random);

  // --- Ordered writes, syncs and the steps of a restore
  // Sends the request at once. Requires: the server has a role, and the policy is not OnFailover::resubmit.
  void send(Origin origin, Request request, OnFailover policy, Now now);
  // Whether a client may send an ordered write with which it has `client_bytes` in flight. It may exceed a
  // full window by a thousandth, so that small writes do not queue behind other clients' large ones.
  bool has_room(size_t client_bytes) const {
    if (is_delayed_) return false;
    return standalone_ || ordered_.bytes < window_bytes_ || client_bytes <= window_bytes_ / 1024;
  }
  // Meanwhile neither window has room, even for small writes.
  void set_delayed(bool is_delayed) { is_delayed_ = is_delayed; }
  size_t ordered_bytes() const { return route_ != nullptr ? ordered_.bytes : 0; }
  // The ordered writes of `session` get this origin. Returns their number.
  size_t adopt(SessionId session, Origin origin);
  // `owner` hears no more of what it has sent.
  void forget(const RequestOwner& owner);

  // --- Independent writes and questions. They wait here for flush(), and their tag is the ticket.
  Ticket enqueue(RequestOwner& owner, std::string body, OnFailover policy);
  Ticket ask(RequestOwner& owner, std::string question);
  // As FrontEndHost::withdraw().
  bool withdraw(Ticket ticket);
  // Of the independent writes that have not ended.
  size_t independent_bytes() const { return independent_bytes_; }
  void flush(Now now);

  // --- Results
  // Removes the write that has become this transaction. Requires: called in zxid order.
  Origin match(const txn::TxnHeader& header);
  // The leader has answered the oldest sync.
  void sync_answered(std::string_view answer, Now now);

  // --- Failover
  // `is_transfer`: the leader has promised not to propose anything more.
  void role_ended(bool is_transfer, Now now);
  void snapshot_began(Now now);
  struct Verdict {
    bool is_new_leader = false;
    bool is_same_epoch = false;
  };
  // A role or an epoch has begun. `leader` is -1 if it is not known for certain. resolve() must follow.
  Verdict role_began(Route& route, ServerId leader);
  void resolve(Verdict verdict, Now now);

  // No write or sync waits for the current leader.
  bool is_idle() const;

 private:
  struct Entry {
    Origin origin;
    OnFailover policy = OnFailover::drop;
    Request request;  // see with_body()
    // One of these ends with the body, unless the request is never sent again.
    std::string body = {};
    Bytes packet = {};
    size_t bytes = 0;  // in its lane's window

    Request with_body() const;
    void abandon();
  };
  // std::deque would allocate for every third entry.
  using Entries =
      boost::container::deque<Entry, void,
                              boost::container::deque_options_t<boost::container::block_size<64>>>;
  struct Lane {
    Entries entries;
    size_t bytes = 0;
    std::optional<uint32_t> doubted_epoch;  // the last one of the role in which the entries were sent

    Origin take_if_matches(const txn::TxnHeader& header);
    Entries take_all();
  };
  // Tickets of questions have the top bit set.
  static constexpr Ticket kQuestion = Ticket{1} << 63;

  // The barrier has returned.
  void synced(uint64_t tag, std::string_view answer, Now now) override;
  void send_queued(Now now);
  void send_syncs(Now now);
  void resubmit_ordered(Now now);
  void requeue_independent();
  void lose(Entry& entry, Now now);
  void lose_all(Lane& lane, Now now);

  const ServerState& server_;
  const size_t window_bytes_;
  const bool standalone_;
  const SessionId session_;  // of independent writes and questions; never opened
  Route* route_ = nullptr;   // null between roles
  // Of the current role, or of the last one
  ServerId leader_{-1};
  uint32_t epoch_ = 0;
  bool is_transfer_ = false;
  bool is_delayed_ = false;

  Lane ordered_;
  Lane independent_;  // sorted by ticket
  Lane restore_;      // its steps overtake other writes, and an Apache leader ignores them
  Entries queued_;    // independent writes that wait for a leader or for the window; sorted by ticket
  Entries syncs_;
  Entries unsent_syncs_;
  size_t independent_bytes_ = 0;
  Ticket last_ticket_ = 0;
};

}  // namespace paddock::replica
