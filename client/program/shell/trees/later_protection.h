// Finds the protection that deleted nodes got after the point of a restore, which the present tree does not
// show. Owner: one restore, on the shell's thread.
//
// Limit: an ACL that only the change history knew is lost with that history.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "client/program/shell/shell.h"
#include "client/program/tree/changed_nodes.h"
#include "client/versions.h"

namespace paddock::client::shell {

// Sets Node::guard of each wanted node that was changed after `zxid`, and then deleted. It prints its error.
ExitCode add_last_acls(Shell& shell, int64_t zxid, const std::string& root, tree::ChangedNodes::Trees& trees);

// For the nodes that were at `paths` at `zxid`: their last versions, without data, unless they were changed
// and still exist. A version is hidden if `zk` may not read it. It omits what the history lacks, and prints
// nothing.
std::map<std::string, NodeVersion> last_versions(Connection& zk, int64_t zxid,
                                                 const std::vector<std::string>& paths);

// Empty if the history does not reveal it.
std::vector<OwnedAcl> earlier_parent_acl(Shell& shell, int64_t zxid, const std::string& path);
// Whether `earlier` let everybody read the parent of `path`, and its present ACL does not.
bool is_parent_protected_since(Shell& shell, const std::string& path, const std::vector<OwnedAcl>& earlier);

}  // namespace paddock::client::shell
