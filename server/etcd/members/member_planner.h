// The leader's part of the member API. It proposes the steps that MemberRules decides, promotes the members
// that were added as voters, and keeps the roster up to date.
//
// Owner: Service. It keeps nothing that a new leader would need.
//
// Invariant: a reconfiguration counts only on servers that have logged a proposal made after the request
// arrived (rule "votes follow the data"). That proposal is the request's first refusal, after which its
// sender repeats it.
#pragma once

#include <memory>

#include "server/etcd/extension.h"

namespace paddock::etcd {

// `authentication` must outlive the result.
std::unique_ptr<Extension> make_member_planner(ExtensionHost& host, Extension& authentication);

}  // namespace paddock::etcd
