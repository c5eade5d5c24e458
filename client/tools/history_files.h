// What an operator can do with the history that a stopped server holds: put it aside under a name, bring it
// back, and let the server go on without those that served it. Nothing is ever deleted.
//
//   DATADIR/paddock        the server's history, and paddock in dataLogDir with it
//   DATADIR/paddock-NAME   one that was put aside
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "protocol/membership/membership.h"
#include "server/recovery/context.h"

namespace paddock::client::tools {

using recovery::ServerPlace;

// Fails if a Paddock or Apache ZooKeeper server uses either directory. The functions below check this again,
// along with everything else that they need, before they change anything.
Status expect_stopped(const ServerPlace& place);

// The names of what was put aside there.
std::vector<std::string> names_aside(const ServerPlace& place);
// The server starts without data then. Empty `name`: the first number that is free. Returns the name.
Result<std::string> put_aside(const ServerPlace& place, std::string name);
// What is there meanwhile is put aside, under the name that is returned; empty: there was nothing. If a
// standalone server's data replaces an etcd keyspace, its revision is raised above that one's.
Result<std::string> bring_back(const ServerPlace& place, const std::string& name);

// Who served it last, as far as it is known; no members: this server alone.
Result<std::optional<zab::Membership>> servers_of_history(const ServerPlace& place);
// From now on this server counts as the only one that served it, so it needs none of the others. Raises
// etcd's revision first, and returns it if there is a keyspace. `extra_revisions`: --bump-revision.
Result<std::optional<int64_t>> go_on_alone(const ServerPlace& place, int64_t extra_revisions);

}  // namespace paddock::client::tools
