// The responses that describe the ensemble, and the answers to the methods that Paddock does not have.
#pragma once

#include <string_view>

#include "protocol/membership/member_directory.h"
#include "server/etcd/extension.h"

namespace paddock::etcd {

// The name and client URLs that this server wants in the header. The id is its server id.
Member own_announcement(ExtensionHost& host);
MemberListResponse member_list(ExtensionHost& host);
// While the store is not ready, every server without a vote is a MemberRole::non_voter.
MemberRole own_role(ExtensionHost& host);
// It reads the tree, so it also works without a leader.
zab::MemberDirectory member_directory(const replica::FrontEndHost& host);
// The stored alarms, and NOSPACE while the disks are full. That one is not stored: it ends by itself.
std::vector<AlarmMember> active_alarms(ExtensionHost& host);
// Also while the store is not ready.
StatusResponse server_status(ExtensionHost& host);
// Why this server is unhealthy, as far as its own state tells.
Outcome probe_error(ExtensionHost& host, const ProbeRequest& probe);

// The alternative to a method that is not implemented. Empty for the service's own methods.
std::string_view unimplemented_text(Method method);

}  // namespace paddock::etcd
