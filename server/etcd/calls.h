// Calls: every open call of this server, and the path of a unary call: checks, rate limits, then the leader
// for a write or a read round for a read, and the response. Streams are only registered here.
//
// Owner: Service.
//
// Invariants
// 1. A call ends exactly once: with its response, with an error, or by its client's cancellation.
// 2. A write is submitted again only after the leader has refused it as not ready, so it is applied at most
//    once. A write whose result cannot be known ends with status Unavailable.
// 3. A call that waits for the store, the leader or a quorum ends after ServiceOptions::request_timeout_ms.
//    For a write that is queued behind others, that time begins again whenever one of them is applied.
// 4. Large writes and large sorts wait for memory in the order of their arrival, and small calls pass them.
//    One sort can always finish, so partial sorts cannot wait for each other.
#pragma once

#include <array>
#include <boost/unordered/unordered_flat_map.hpp>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "protocol/base/random.h"
#include "server/etcd/evaluate.h"
#include "server/etcd/lease_listing.h"
#include "server/etcd/response.h"
#include "server/etcd/stats.h"
#include "server/etcd/stream_host.h"

namespace paddock::etcd {

struct Call {
  enum class Stage : uint8_t {
    parked,      // until the store or the leader is ready
    delayed,     // by a rate limit
    confirming,  // waits for a read round
    queued,      // a large write, behind others
    submitted,   // has a ticket
    sweeping,    // a physical compaction
    responding,
    unsorted,  // waits for the memory to sort
    blocked,   // its response waits for room
    open,      // a stream, or the call of an extension
  };

  CallId id;
  Method method = Method::probe;
  Stage stage = Stage::parked;
  bool require_leader = false;
  bool is_write = false;
  bool is_identified = false;
  bool is_admitted = false;
  std::optional<Operation> operation;  // of an extension's proposal
  Extension* extension = nullptr;      // that serves it
  std::string message;
  Request request;  // points into `message`
  std::string token;
  std::shared_ptr<const Caller> caller;
  Identity identity;
  std::shared_ptr<const insight::Requester> requester;
  Instant received;
  Instant deadline;
  size_t bytes = 0;  // that it counts as pending
  replica::Ticket ticket = 0;
  std::unique_ptr<Response> response;
  std::unique_ptr<SlicedComparisons> comparisons;  // of a read; `response` begins when they are evaluated
  std::unique_ptr<LeaseListing> listing;           // instead of `response`
  std::optional<RevisionHold> hold;
  Completion done;  // only of a call from an extension

  size_t sort_bytes() const {
    if (listing) return listing->sort_bytes();
    // A write has happened, so its response neither waits nor is given up.
    return response && !is_write ? response->sort_bytes() : 0;
  }
};

class Calls {
 public:
  // `stream_ended` hears of each Watch and LeaseKeepAlive call that ends. The references must outlive it.
  Calls(StreamHost& host, Extensions& extensions, Random random, std::function<void(CallId)> stream_ended)
      : host_(host), extensions_(extensions), random_(random), stream_ended_(std::move(stream_ended)) {}

  // --- From the transport. open() returns true if it has accepted a method that streams requests.
  bool open(CallEvent&& event);
  void cancel(CallId id);
  void drained(uint64_t connection);
  void disconnected(uint64_t connection);

  // --- For StreamHost
  // Starts in the next work(). With Method::probe and no `operation` it only waits for a read round.
  void open_internal(Method method, std::optional<Operation> operation, Identity identity,
                     std::string message, Completion done);
  const Caller* caller_of(CallId id) const;
  void finish(CallId id, Outcome outcome);
  Error authorize(CallId id, const Request& request);
  void observe(CallId id, std::string_view key, insight::Kind kind, size_t bytes);

  // --- From the replica. Those that take a ticket return false if it is not a call's.
  // `base`: the revision before the transaction.
  bool applied(replica::Ticket ticket, const txn::Txn& txn, int64_t base);
  bool lost(replica::Ticket ticket);
  bool answered(replica::Ticket ticket, std::optional<std::string_view> answer);
  void read_round_done(uint64_t round);
  void server_changed();
  void unloading();
  void sweep_advanced() { last_sweep_ = host_.now().monotonic; }
  // Parked calls try again in the next work().
  void wake() { is_woken_ = true; }
  void tick();
  void work(Budget& budget);
  bool has_work() const {
    return !responding_.empty() || !internal_.empty() || (is_woken_ && !parked_.empty()) ||
           can_submit_queued() || (!unsorted_.empty() && can_begin_sort());
  }

  bool is_idle() const;
  size_t bytes() const { return pending_bytes_ + sort_bytes_; }
  void add_to(ServiceStats& stats) const;

 private:
  using Stage = Call::Stage;

  Call* find(CallId id) const;
  Call* take_ticket(replica::Ticket ticket);
  Call& add(CallId id, Method method, std::string message);
  bool has_room_for(const Call& call);
  bool check(Call& call);
  void start(Call& call);
  void park(Call& call, Stage stage);
  void retry_parked();
  // Requires: the store is ready.
  std::string_view refusal(const Call& call) const;
  // False: the call has ended.
  bool admit_caller(Call& call);
  void identify(Call& call);
  Error check_permissions(const Call& call, const Request& request) const;
  replica::RequestInfo info_of_call(const Call& call, std::string_view key, size_t bytes) const;
  void submit(Call& call);
  bool can_submit_queued() const {
    return !queued_.empty() && submitted_bytes_ < host_.options().max_submitted_bytes;
  }
  void extend_queued_deadline(Call& call) const;
  void note_leader();
  bool has_been_leaderless(int64_t ms) const;
  void expire_calls();

  // call_results.cpp
  void answer_read(Call& call);
  void answer_write(Call& call, bool has_changed, int64_t base);
  void answer_time_to_live(Call& call, int64_t remaining_ms);
  void respond(Call& call, int64_t base);
  void continue_response(Call& call, Budget& budget);
  void continue_comparisons(Call& call, Budget& budget);
  void begin_listing(Call& call, std::string head, int64_t lease);
  void continue_listing(Call& call, Budget& budget);
  void follow_progress(Call& call, Response::Progress progress, size_t response_bytes);
  size_t sort_budget() const;
  bool waits_to_sort(Call& call);
  bool can_begin_sort() const;
  void begin_sort();
  bool is_sort_too_large(const Call& call);
  void end_stalled_sorts();
  void check_sweeping();
  void hold_revision(Call& call, Position oldest, Response::Progress progress);
  void audit(const Call& call, replica::AuditRecord::Result result, int64_t base = 0);

  // Each of these destroys the call.
  void reply(Call& call, std::string response) { end(call, {.response = std::move(response)}); }
  void end(Call& call, Outcome outcome);
  void end_unimplemented(Call& call, std::string_view text);
  void abort(Call& call, std::optional<Outcome> outcome);
  std::unique_ptr<Call> release(Call& call, bool has_failed, size_t response_bytes);

  StreamHost& host_;
  Extensions& extensions_;
  Random random_;
  std::function<void(CallId)> stream_ended_;

  boost::unordered_flat_map<CallId, std::unique_ptr<Call>, CallIdHash> calls_;
  boost::unordered_flat_map<replica::Ticket, Call*> tickets_;
  boost::unordered_flat_map<uint64_t, std::shared_ptr<const insight::Requester>>
      requesters_;  // by connection
  size_t pending_bytes_ = 0;
  size_t sort_bytes_ = 0;       // of all responses
  size_t unsorted_bytes_ = 0;   // the part of it that waiting calls hold
  CallId sorter_;               // the call that may sort beyond the budget
  size_t submitted_bytes_ = 0;  // of the large writes that have a ticket
  Instant last_large_write_;    // when one was applied
  uint32_t last_internal_ = 0;
  std::optional<Instant> leaderless_since_;
  Instant last_sweep_;
  bool is_woken_ = false;

  // These may name calls that have ended.
  std::vector<CallId> internal_;
  std::vector<CallId> parked_;  // and the delayed ones
  std::vector<CallId> sweeping_;
  std::deque<std::pair<uint64_t, CallId>> confirming_;  // by round
  std::deque<CallId> queued_;
  std::deque<CallId> unsorted_;
  std::deque<CallId> responding_;
  std::unordered_map<uint64_t, std::vector<CallId>> blocked_;  // by connection

  std::array<int64_t, kMethodCount> opened_{};
  std::array<int64_t, kMethodCount> failed_{};
  int64_t failed_writes_ = 0;
};

}  // namespace paddock::etcd
