// The call MoveLeader, with which `etcdctl move-leader` transfers the leadership to a chosen member. It uses
// the same transfer as `paddock drain`, so the clients of all servers stay connected.
//
// Owner: Service.
//
// Invariants
// 1. The call succeeds only when this server follows the chosen member, or is that member.
// 2. The leader keeps its role unless the member has shown, after the call arrived, that it can take over.
// 3. Every call gets one audit record.
#pragma once

#include <memory>

#include "server/etcd/extension.h"

namespace paddock::etcd {

// `authentication` decides who may call it, and must outlive the last call of the result.
std::unique_ptr<Extension> make_move_leader(ExtensionHost& host, Extension& authentication);

}  // namespace paddock::etcd
