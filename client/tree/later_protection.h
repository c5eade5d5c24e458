// Finds the protection that deleted nodes got after the point of a restore, which the present tree does not
// show. Owner: one restore.
//
// Limit: an ACL that only the change history knew is lost with that history.
#pragma once

#include <string>
#include <vector>

#include "client/tree/server.h"

namespace paddock::client::tree {

// Sets Node::guard of each wanted node whose path was deleted after `zxid` with an ACL of fewer readers. Any
// node of that path counts, because an earlier restore may have put the value there. An ACL that the session
// may not see cannot be compared, so it guards only a node that everybody could read. Paths that isolation
// hides from the session are skipped.
//
// Requires: the server is Paddock, and `wanted` is in tree order.
Error add_last_acls(Session& session, int64_t zxid, Nodes& wanted);

// Empty if the history does not reveal it.
std::vector<OwnedAcl> earlier_acl(Session& session, int64_t zxid, std::string_view path);
// Whether `earlier` let everybody read the parent of `path`, and its present ACL does not.
bool is_parent_protected_since(Session& session, const std::string& path,
                               const std::vector<OwnedAcl>& earlier);

}  // namespace paddock::client::tree
