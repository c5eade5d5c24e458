// Who may do what (docs/protocol/client.md section 12): identities of a connection, the evaluation of ACL
// lists, their fix-up at create and setACL, and the table that interns them. Pure.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/error_code.h"
#include "protocol/client/records.h"
#include "protocol/jute/types.h"
#include "znode/acls/identities.h"
#include "znode/options.h"

namespace paddock::znode {

inline const Identities kNobody;

inline constexpr std::string_view kReaderScheme = "reader";
inline bool has_scheme(const Identities& who, std::string_view scheme) {
  return who.any_of(scheme, [](const Identity&) { return true; });
}
inline bool is_super_user(const Identities& who) {
  return has_scheme(who, "super");
}
inline bool is_reader(const Identities& who) {
  return has_scheme(who, kReaderScheme) && !is_super_user(who);
}

using AclView = jute::Vector<client::Acl>;

// The identity that every connection starts with. `address`: IPv4 dotted, IPv6 as 8 uncompressed groups.
Identity ip_identity(std::string_view address);

// What a connection has proved by its client certificate: the subject's name as RFC 2253 writes it.
Identities certificate_identities(std::string_view subject, const Options& options);
// What an auth packet adds to `present` (12.1), each only once. Nothing: AUTHFAILED, the connection is to be
// closed after the reply.
std::optional<Identities> authenticate(const client::AuthPacket& packet, const Identities& present,
                                       const Options& options);
// Among what was just proved is the super user's name with a password that is not the super user's. To
// ZooKeeper that is one more user of this name.
bool is_wrong_super_user(const Identities& proved, const Options& options);

// 12.4, in its order: skip_acl, empty list, super, then entry by entry. The reserved ACL (reserved.h)
// denies everything. A reader gets READ and nothing else from any other list.
bool allows(const AclView& acl, int32_t wanted_perms, const Identities& who, const Options& options);

// 12.5. The list as it is to be stored, or the code to refuse with (INVALIDACL; MARSHALLINGERROR for a null
// id where Java throws). `fixed` views the bytes of `asked` and of `who`.
ErrorCode fix_up_acl(const AclView& asked, const Identities& who, const Options& options, AclView& fixed);

// As getACL shows it to someone without ADMIN: digest ids masked to "user:x". `storage` keeps the new bytes.
void mask_digests(AclView& acl, std::vector<std::string>& storage);

// user part of an identity as whoAmI shows it.
std::string_view display_user(const Identity& identity);

// world:anyone may do everything, and nobody else is named.
bool is_open_acl(const AclView& acl);

// Interned lists. An id is small, stable while referenced, and local to this server (never on the wire).
using AclId = uint32_t;
inline constexpr AclId kOpenAcl = 0;  // world:anyone, all permissions; not counted, always present

class AclTable {
 public:
  AclTable();
  // Takes one reference.
  AclId intern(const AclView& acl);
  void add_reference(AclId id);
  void release(AclId id);
  // Valid until the last reference is released. Requires: id is referenced or kOpenAcl.
  const AclView& list(AclId id) const;
  // The list in jute form; equal lists have equal bytes.
  std::string_view encoded(AclId id) const;
  // Requires: id is referenced.
  size_t references(AclId id) const;
  // False: memory corruption has changed the list, or `id` names none.
  bool is_intact(AclId id) const;
  size_t size() const;
  // No list but the open one is longer than this in jute form. It never falls.
  size_t largest_bytes() const { return largest_bytes_; }
  // Whether any list has an entry for the identity. It reads all lists.
  bool names(const Identity& identity) const;

 private:
  struct Entry;
  struct Index;
  std::vector<Entry> entries_;
  std::vector<AclId> free_;
  std::unique_ptr<Index> by_bytes_;
  size_t largest_bytes_ = 0;

 public:
  ~AclTable();
  AclTable(const AclTable&) = delete;
  AclTable& operator=(const AclTable&) = delete;
};

}  // namespace paddock::znode
