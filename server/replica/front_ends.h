// FrontEnds connects the front ends of api/front_end.h to the replica. It passes their requests to the table
// of pending requests, reports transactions and changes of the server, and routes requests to them on the
// leader.
//
// Owner: Core. Threads: the loop thread.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/summary.h"
#include "server/replica/api/activity.h"
#include "server/replica/leader/write_pipeline.h"
#include "server/replica/pending/read_rounds.h"
#include "server/replica/state_machine.h"

namespace paddock::replica {

class FrontEnds final : public Planner {
 public:
  // All must outlive the front ends.
  struct Parts {
    const ServerState& server;
    const StateMachine& machine;
    zab::Engine& engine;
    PendingRequests& pending;
    ReadRounds& read_rounds;
    Activity& activity;
    std::vector<AuditRecord>* audit;  // null without an audit log
  };
  // The latencies of their calls, in microseconds.
  struct Calls {
    Summary reads_us;
    Summary writes_us;
  };

  explicit FrontEnds(const Parts& parts);
  ~FrontEnds();

  void attach(FrontEndId id, FrontEnd& front_end);

  // `origin`: of the request that has become this transaction.
  void before(const txn::Txn& txn, Origin origin, Now now);
  void applied(const txn::Txn& txn, Origin origin, Now now);
  void read_round_done(uint64_t round, Now now);
  void data_moved(znode::NodeIndex node, const char* old_data);
  // Whether the server has caught up since its start or the last snapshot. update() must follow.
  void set_caught_up(bool is_caught_up) { is_caught_up_ = is_caught_up; }
  // Reports changes of the server and of the state.
  void update(Now now);
  void work(Now now);
  bool has_work() const;
  void tick(Now now);

  ErrorCode plan(std::string_view body, Proposer& proposer, Now now) override;
  std::string answer(std::string_view body, Now now) override;

  Calls& calls() { return calls_; }

 private:
  class Link;
  FrontEnd* addressee(std::string_view body) const;

  const Parts parts_;
  std::vector<std::unique_ptr<Link>> links_;
  ServerState reported_;
  bool is_caught_up_ = false;
  Calls calls_;
};

}  // namespace paddock::replica
