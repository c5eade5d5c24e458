// MemberDirectory: what a server reports to a peer that does not know its own id yet. The peer finds its id
// by its address. All functions are pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/membership/membership.h"

namespace paddock::zab {

struct MemberDirectory {
  Membership committed{};
  Membership joining{};  // added through etcd's API, and not yet in a configuration
  Zxid applied{};        // of the reporting server; 0 if it has no data
  bool has_leader = false;
  bool is_leader = false;

  // The member that has one of these quorum addresses, or null. Host names are not resolved.
  const Member* find(const std::vector<Address>& addresses) const;
  friend bool operator==(const MemberDirectory&, const MemberDirectory&) = default;
};

// Whether the lists have an address in common. It ignores case, and treats localhost as 127.0.0.1.
bool have_common_address(const std::vector<Address>& left, const std::vector<Address>& right);

// Whether two configurations name different hosts, and none in common. A stale name or a reused address has
// then connected two clusters. The wildcard address, which servers may use for themselves, says nothing.
bool have_unrelated_hosts(const Membership& left, const Membership& right);
// Whether `host` is one of the member's hosts, or the member has the wildcard address.
bool may_have_host(const Member& member, std::string_view host);

// The election address of a member that only has a peer URL. Requires: 0 < offset <= 32767.
Address election_address_at(const Address& quorum, int32_t offset);

// The value of the member's server.N line.
std::string server_line_of(const Member& member);

std::string encode_directory(const MemberDirectory& directory);
// Nothing if the text is malformed.
std::optional<MemberDirectory> decode_directory(std::string_view text);

}  // namespace paddock::zab
