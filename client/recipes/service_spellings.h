// Reads the directories of a service whose names differ only in letter case, for the rule of
// protocol/services/name_owner.h. This header is not installed.
//
// Thread rule: the coroutines run on the client's executor.
#pragma once

#include <string>
#include <vector>

#include "client/coroutine.h"
#include "protocol/services/name_owner.h"

namespace paddock::recipes {

// `path`, followed by the paths of those `children` of its base that differ from it only in letter case.
std::vector<std::string> service_directories(const std::string& path,
                                             const std::vector<std::string>& children);

// Whether a directory with this ACL is reserved.
bool reserves_name(const std::vector<client::OwnedAcl>& acl);

struct Spellings {
  services::NameOwner owner;          // by path
  std::vector<std::string> readable;  // the paths that exist, and whose ACLs this client may read
};
// It retries after a lost connection.
client::Async<client::Outcome<Spellings>> read_spellings(client::ClientPtr zk, std::vector<std::string> paths,
                                                         client::Limits limits);

// Why this client should not create the service directory `path`: it would be hidden by another spelling, or
// would hide one. Empty if neither holds, if `path` exists, or if the server does not tell.
client::Async<std::string> find_name_conflict(client::ClientPtr zk, std::string path, client::Limits limits);

}  // namespace paddock::recipes
