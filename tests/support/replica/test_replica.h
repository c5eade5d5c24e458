// TestReplica: a replica with its ZooKeeper front end as one object, for the tests that drive both without
// sockets.
#pragma once

#include <memory>
#include <utility>

#include "server/replica/replica.h"
#include "server/zookeeper/service.h"

namespace paddock::replica {

struct TestOptions : ReplicaOptions, zookeeper::Options {
  TestOptions() { engine.follower_commit = true; }  // off is the default, but on has more that can go wrong
};

struct TestWork : HostWork, zookeeper::Output {
  using zookeeper::Output::admin_requests;
  using zookeeper::Output::remarks;
};

class TestReplica : public Replica, public zookeeper::Service {
 public:
  TestReplica(const TestOptions& options, std::unique_ptr<znode::State> state,
              const store::Recovered& recovered, Random random, Now now)
      : Replica(options, std::move(state), recovered, random, now),
        Service(options, session_host(), random, now) {}

  // The clients of tests have no sockets, so they get each response in one string.
  // NOLINTBEGIN(bugprone-derived-method-shadowing-base-method): tests never call these through a Replica
  TestWork take_ready(Now now) {
    TestWork work{Replica::take_ready(now), take_output(now)};
    for (zookeeper::ClientOutput& output : work.clients) output.flatten();
    return work;
  }
  bool idle() const { return Replica::idle() && !has_output(); }
  // NOLINTEND(bugprone-derived-method-shadowing-base-method)
};

}  // namespace paddock::replica
