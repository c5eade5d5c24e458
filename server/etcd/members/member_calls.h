// MemberAdd, MemberPromote, MemberRemove and MemberUpdate on the server that receives them. It sends each
// call to the leader (member_planner.h), responds with the new member list, and writes the audit record.
//
// Owner: Service.
#pragma once

#include <memory>

#include "server/etcd/extension.h"

namespace paddock::etcd {

std::unique_ptr<Extension> make_member_calls(ExtensionHost& host);

}  // namespace paddock::etcd
