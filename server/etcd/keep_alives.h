// KeepAlives: the LeaseKeepAlive streams of this server. All renewals of a batch share one question to the
// leader, or one transaction if their leases are long (lease_table.h).
//
// Owner: Service.
//
// Invariants
// 1. A renewal is answered only after the leader has made it and a quorum has confirmed that leader.
// 2. The requests of a stream are answered in order. They wait through an election.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "server/etcd/stream_host.h"

namespace paddock::etcd {

class KeepAlives {
 public:
  // `host` must outlive it.
  explicit KeepAlives(StreamHost& host) : host_(host) {}

  // The methods that take a call or a ticket ignore those of others.
  void open(CallId call) { streams_.try_emplace(call); }
  void message(CallId call, std::string_view bytes);
  void half_close(CallId call);
  void close(CallId call) { streams_.erase(call); }

  void answered(replica::Ticket ticket, std::optional<std::string_view> answer);
  // A lost request ends with kRefusalNotReady.
  void request_ended(replica::Ticket ticket, ErrorCode code);
  void server_changed();
  void tick();
  void work();
  bool has_work() const;

 private:
  struct Stream {
    std::deque<LeaseKeepAliveResponse> responses;  // with a negative TTL while it is not known
    uint64_t answered = 0;
    bool is_half_closed = false;
    bool is_paused = false;
  };
  struct Renewal {
    CallId call;
    uint64_t number = 0;  // in its stream
    int64_t lease = 0;
    bool needs_write = false;
  };
  using Batch = std::vector<Renewal>;

  void send(Batch& batch);
  Batch take(replica::Ticket ticket);
  void resolve(const Renewal& renewal, int64_t ttl_s);
  void fail(const Batch& batch, const Outcome& outcome);
  void end(CallId call, Outcome outcome);

  StreamHost& host_;
  std::unordered_map<CallId, Stream> streams_;
  std::deque<Renewal> unsent_;
  Batch refused_;  // sent again on the next tick
  std::map<replica::Ticket, Batch> sent_;
};

}  // namespace paddock::etcd
