// The decision whether writes that add data are refused because disks are filling up.
//
// The leader refuses them when the connected voters that still have room are no quorum, and its learners
// follow it. One full disk out of three therefore stops no client. A server that does not report counts as
// having room. Without a decision of its leader, a server goes by its own disk.
#pragma once

#include <optional>

#include "server/replica/api/front_end.h"
#include "server/replica/guards/peer_conditions.h"

namespace paddock::replica {

// Returns a server whose disk causes the refusal, or nothing if data may grow.
std::optional<ServerId> find_full_disk(const ServerState& server, bool is_own_disk_low,
                                       const PeerConditions& peers, const zab::Engine& engine);

}  // namespace paddock::replica
