// ElectionObservers: the call Observe, which streams the key of an election's leader whenever the leader or
// its value changes.
//
// Owner: Service.
//
// Invariants
// 1. No version is sent twice.
// 2. For a client that does not read, only the newest message is kept.
#pragma once

#include <memory>

#include "server/etcd/extension.h"

namespace paddock::etcd {

std::unique_ptr<Extension> make_election_observers(ExtensionHost& host);

}  // namespace paddock::etcd
