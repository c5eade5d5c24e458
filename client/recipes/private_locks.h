// What `paddock lock` and <paddock/paddock.h> share: the default identifier of a contender, and the ACL rules
// for the locks of a client with a login.
//
// Thread rule: the client's executor.
#pragma once

#include <optional>
#include <string>

#include "client/coroutine.h"

namespace paddock::recipes {

// "host:1234". Any thread may call it.
std::string host_and_pid();

// Every user has locks in /locks, /elections and /semaphores, so the first one must not close them to the
// others. They get options.default_acl, and the permissions to create and read for everybody.
void share_lock_parents(client::ClientOptions& options);

// The permission to delete `node` belongs to its directory, which may be older than the client's ACL. Returns
// a warning if that directory lets any client delete, although the client would not create it so.
client::Async<std::optional<std::string>> open_directory_warning(client::ClientPtr zk, std::string node,
                                                                 client::Limits limits);

}  // namespace paddock::recipes
