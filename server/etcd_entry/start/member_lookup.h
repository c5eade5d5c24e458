// Asks the peers of an empty member for the members of their cluster, before that member has an id.
//
// Threads: the main thread, before the log is opened. It blocks, and reports a long wait on standard error.
#pragma once

#include <optional>

#include "protocol/base/result.h"
#include "protocol/membership/member_directory.h"
#include "server/config/settings/settings.h"
#include "server/etcd_entry/cluster.h"

namespace paddock {

struct LookupAnswer {
  zab::MemberDirectory directory;
  zab::Member peer;  // as in MemberLookup::peers
};

// Returns the most recent directory of a peer that has data, which may not list this member. Nothing: the
// peers cannot report one, or none has responded and the lookup is not required. Fails if a key cannot be
// loaded.
Result<std::optional<LookupAnswer>> look_up_members(const PeerSettings& settings,
                                                    const etcd_entry::MemberLookup& lookup);

}  // namespace paddock
