// AclDecisions: what long ACLs have decided during one request. Without it, a request costs its operations
// times the entries of their ACL.
//
// Owner: whoever serves the request. One thread. The owner numbers the lists, and must forget a number before
// it stands for other entries. The requester and the options must not change until clear().
#pragma once

#include <cstdint>
#include <map>
#include <utility>

#include "znode/acls/acl.h"

namespace paddock::znode {

class AclDecisions {
 public:
  // As znode::allows(), for the interned list `id`, whose number is that id.
  bool allows(const AclTable& acls, AclId id, int32_t perms, const Identities& who, const Options& options) {
    const AclView& acl = acls.list(id);
    const auto decide = [&] { return znode::allows(acl, perms, who, options); };
    return acl.size() <= kMaxShortEntries ? decide() : remembered(id, perms, decide);
  }

  // Calls `decide` only the first time for a list and permissions.
  template <class Decide>
  bool remembered(uint64_t list, int32_t perms, const Decide& decide) {
    const auto [known, is_new] = known_.try_emplace({list, perms});
    if (is_new) known->second = decide();
    return known->second;
  }

  void forget(uint64_t list) {
    known_.erase(known_.lower_bound({list, INT32_MIN}), known_.upper_bound({list, INT32_MAX}));
  }
  void clear() { known_.clear(); }

 private:
  static constexpr size_t kMaxShortEntries = 16;

  std::map<std::pair<uint64_t, int32_t>, bool> known_;
};

}  // namespace paddock::znode
