// Adds the output of a server to the hash of the trace: every byte that it sends to a peer, stores, or
// returns to a client. Text for the operator's log is left out, so rewording it changes no hash.
#pragma once

#include "protocol/etcd/call.h"
#include "tests/sim/trace.h"
#include "tests/support/replica/test_replica.h"

namespace paddock::sim {

// One batch of the replica and its ZooKeeper front end. An empty batch adds nothing.
void hash_output(Trace& trace, ServerId server, Instant now, const replica::TestWork& work);
// One piece of a response of the etcd service.
void hash_output(Trace& trace, ServerId server, Instant now, const etcd::CallOutput& output);

}  // namespace paddock::sim
