// The methods Snapshot and HashKV, which read the whole keyspace with its history. Any server answers them
// from its own state. It first waits for a read round if it has a leader, but also works without one, because
// the last survivor of an ensemble is the server whose snapshot matters most.
//
// Owner: Service.
//
// Invariants
// 1. The keys, leases, users and roles of a snapshot are those of one applied state.
// 2. The result does not depend on later writes, or on the progress of the sweep.
// 3. A snapshot that fails has no checksum, so no tool accepts the part that was sent.
#pragma once

#include <memory>

#include "server/etcd/auth/authentication.h"
#include "server/etcd/extension.h"

namespace paddock::etcd {

// Both must outlive the result.
std::unique_ptr<Extension> make_exporter(ExtensionHost& host, Authentication& authentication);

}  // namespace paddock::etcd
