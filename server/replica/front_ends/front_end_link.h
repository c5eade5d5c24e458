// FrontEndLink connects one front end to the replica. It queues the front end's requests and questions, sends
// them to the leader, matches the transactions that come back, and decides what an election means for each.
//
// Owner: FrontEnds. Threads: the loop thread.
//
// Invariants
// 1. Requests carry a session that is never opened and is unique to this process. The cxid is the ticket.
// 2. A request is sent again only if it is certainly not in the history (rule "front ends submit once"): this
//    server has applied every transaction since it sent the request, has joined a later epoch, and has
//    received the answer to a sync that waits for all outstanding proposals.
#pragma once

#include <deque>
#include <functional>
#include <string>

#include "server/insight/brakes.h"
#include "server/replica/front_end.h"
#include "server/replica/replica_state.h"

namespace paddock::replica {

class FrontEndLink final : public FrontEndHost {
 public:
  // All references must outlive the link.
  FrontEndLink(FrontEndId id, FrontEnd& front_end, ReplicaState& replica, const ServerState& server,
               insight::Brakes& limits, SessionId session);

  FrontEnd& front_end() const { return front_end_; }
  FrontEndId id() const { return id_; }

  // Sends what is queued. Appends this link to `syncs` for each sync that it submits.
  void flush(std::deque<FrontEndLink*>& syncs, Now now);
  // The oldest sync of this link has returned.
  void synced(std::string_view data, Now now);
  void before(const txn::Txn& txn, Now now);
  void applied(const txn::Txn& txn, Now now);
  // The role in which requests were sent has ended, in `epoch`.
  void leader_lost(uint32_t epoch, Now now);
  void set_state_ready(bool is_ready, Now now);
  void report_read_rounds(Now now);
  bool is_idle() const { return sent_bytes_ == 0 && sent_questions_.empty(); }

  // --- FrontEndHost
  const znode::State& state() const override { return *replica_.state; }
  const zab::Membership& membership() const override;
  const ServerState& server() const override { return server_; }
  Ticket submit(std::string request, OnFailover on_failover) override;
  size_t max_request_bytes() const override;
  size_t pending_bytes() const override { return pending_bytes_; }
  Ticket ask_leader(std::string question) override;
  bool withdraw(Ticket ticket) override;
  uint64_t start_read_round() override;
  bool transfer_leadership(ServerId successor, Instant asked_at) override {
    return replica_.engine.hand_over_to(successor, asked_at);
  }
  bool admit(const RequestInfo& request, bool is_retry, Now now) override;
  void observe(const RequestInfo& request, Now now) override;
  bool is_audited() const override { return replica_.audit.has_value(); }
  void audit(AuditRecord record) override;

 private:
  struct Request {
    enum class Stage : uint8_t { queued, sent, in_doubt, ended };
    std::string body;  // begins with the front end's id
    OnFailover on_failover = OnFailover::resubmit;
    Stage stage = Stage::queued;
    uint32_t epoch = 0;  // in doubt: the last one in which it may have been proposed
  };
  struct Question {
    Ticket ticket = 0;  // kBarrier, or 0 once it is withdrawn
    std::string body;
  };
  struct InFlight {
    Xid cxid;
    size_t bytes = 0;
  };
  // Tickets of questions have the top bit set.
  static constexpr Ticket kBarrier = Ticket{1} << 63;

  Request* find(Ticket ticket);
  Ticket ticket_of(const txn::TxnHeader& header);
  void end(Request& request);
  void leave_window(Xid cxid);
  // Calls `visit` for each request, and reports those for which it returns true as lost.
  void lose_if(const std::function<bool(Request&)>& visit, Now now);
  void resolve_doubts(Now now);
  void send(client::OpCode type, Ticket ticket, std::string_view body, Now now);

  const FrontEndId id_;
  FrontEnd& front_end_;
  ReplicaState& replica_;
  const ServerState& server_;
  insight::Brakes& limits_;
  const SessionId session_;
  bool is_state_ready_ = false;

  std::deque<Request> requests_;  // indexed by ticket; flush() removes ended ones from the front
  Ticket first_ticket_ = 1;
  Ticket next_to_send_ = 1;
  size_t pending_bytes_ = 0;
  size_t sent_bytes_ = 0;
  // The requests that this leader has not committed yet, including those that were withdrawn meanwhile.
  std::deque<InFlight> window_;
  size_t window_bytes_ = 0;
  bool needs_barrier_ = false;

  std::deque<Question> queued_questions_;
  std::deque<Question> sent_questions_;
  Ticket last_question_ = kBarrier;

  uint64_t wanted_round_ = 0;
  uint64_t reported_round_ = 0;
};

}  // namespace paddock::replica
