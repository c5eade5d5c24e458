// NodeCursor is one path at one zxid, as one client may see it. It moves backward through the path's records.
//
// Invariant: a client may read an earlier version only if every ACL from then until now, or until the node
// was deleted, grants it READ. A node that was deleted and created again is a different node. If an ACL may
// have been missed in a gap, only a superuser may read the versions before that gap.
//
// Nobody can change the ACL of a deleted node. So if its last ACL admits a client only as `world`, the client
// also needs READ on the nearest live node at or above its path.
#pragma once

#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "protocol/client/past_records.h"
#include "server/history/query.h"
#include "server/history/record.h"
#include "znode/acls/acl.h"

namespace paddock::history {

struct Permissions {
  bool may_read = true;
  bool may_administer = true;

  void restrict_to(const Permissions& other) {
    may_read = may_read && other.may_read;
    may_administer = may_administer && other.may_administer;
  }
};

// The client of one query. One thread.
class Viewer {
 public:
  // Both must outlive it.
  Viewer(const znode::Identities& who, const znode::Options& options) : who_(who), options_(options) {}

  // `acl`: as in Image.
  Permissions permissions(std::string_view acl) const;
  // The permissions that the client has regardless of the ACL.
  Permissions without_acl() const;
  // Whether it may read a deleted node that had this ACL last.
  bool may_read_deleted(std::string_view acl, Nearest nearest) const;
  const znode::Options& options() const { return options_; }

 private:
  Permissions evaluate(const znode::AclView& acl) const;

  const znode::Identities& who_;
  const znode::Options& options_;
};

// Owns the bytes that the PastNodes of an answer have views into.
class AnswerStorage {
 public:
  std::string_view keep(std::string_view bytes) { return texts_.emplace_back(bytes); }
  // Without `is_whole` the secrets of digest ids are masked, as getACL does.
  const znode::AclView& acl(const std::string& encoded, bool is_whole);

 private:
  struct Acl {
    znode::AclView whole;
    znode::AclView masked;
    std::vector<std::string> masked_ids;
  };

  std::deque<std::string> texts_;
  std::unordered_map<std::string, Acl> acls_;
};

struct NodeCursor {
  std::optional<NodeCopy> node;  // none: absent
  Permissions permissions;       // by the ACL of this version and all later ones
  Nearest nearest = Nearest::unreadable;
  // False: a gap hides the state. `node` is then its first known state after the gap.
  bool is_known = true;
  int32_t later_changes = 0;
  int32_t creations = 0;  // of children, below all nodes that had this path since

  // Moves to the state before a record of this path. Keeps at most `data_bytes` of the data.
  void step_back(const Record& record, const Viewer& viewer, size_t data_bytes);
  // Moves to the state before a child was created or deleted.
  void step_back(const ParentCounts& counts);

  bool is_readable() const { return node && permissions.may_read; }
  bool is_hidden() const { return node && !permissions.may_read; }
  client::PastNode show(const Viewer& viewer, AnswerStorage& storage) const;
};

}  // namespace paddock::history
