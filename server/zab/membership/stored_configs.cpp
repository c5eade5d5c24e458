#include "server/zab/membership/stored_configs.h"

#include <algorithm>
#include <vector>

#include "protocol/base/host_port.h"
#include "protocol/membership/member_directory.h"
#include "protocol/membership/membership_lines.h"
#include "server/zab/identity/lineage.h"
#include "server/zab/membership/reconfig.h"

namespace paddock::zab {
namespace {

std::vector<Address> peer_addresses_in(const Membership& membership) {
  std::vector<Address> addresses;
  for (const auto& [id, member] : membership.members) {
    addresses.insert(addresses.end(), member.quorum.begin(), member.quorum.end());
    addresses.insert(addresses.end(), member.election.begin(), member.election.end());
  }
  std::erase_if(addresses, [](const Address& address) { return is_wildcard_host(address.host); });
  return addresses;
}

// The oldest first.
std::vector<Membership> configs_in_data(std::string_view config_node, const store::Recovered& recovered) {
  std::vector<Membership> found;
  const auto add = [&](const auto& config) {
    if (config && !config->members.empty() && (found.empty() || config->version > found.back().version))
      found.push_back(*config);
  };
  add(parse_membership(config_node));
  for (const store::Append& record : recovered.tail) add(membership_in(record.txn.view()));
  return found;
}

}  // namespace

bool have_disjoint_addresses(const Membership& left, const Membership& right) {
  const std::vector<Address> ours = peer_addresses_in(left);
  const std::vector<Address> theirs = peer_addresses_in(right);
  return !ours.empty() && !theirs.empty() && !have_common_address(ours, theirs);
}

StoredConfigs examine_stored_configs(const Membership& files, std::string_view config_node,
                                     const store::Recovered& recovered) {
  const Lineage lineage = decode_lineage(recovered.lineage);
  const uint32_t epoch = recovered.epochs.current;
  const bool is_imported_or_forced =
      lineage.marks.empty() || (lineage.voters && lineage.voters->members.empty());
  const bool has_peers = files.members.size() > 1;
  const bool is_placeholder = !is_imported_or_forced &&
                              std::ranges::all_of(peer_addresses_in(files),
                                                  [](const Address& own) { return own.host == "localhost"; });
  StoredConfigs result;
  bool continues_files = false;
  for (const Membership& stored : configs_in_data(config_node, recovered)) {
    const bool is_disjoint = have_disjoint_addresses(files, stored);
    // A server without an epoch has written the node from its files, and has received the log afterwards.
    continues_files = continues_files || (!is_disjoint && epoch > 0);
    if (stored.version <= files.version) continue;
    // The version with which a later epoch has begun, if there is one.
    const int64_t continued =
        lineage.voters && Zxid{stored.version}.epoch() < epoch ? lineage.voters->version : stored.version;
    const bool removes_owner = has_peers && !recovered.copied && continued == stored.version &&
                               lineage.owner && files.members.contains(*lineage.owner) &&
                               !stored.members.contains(*lineage.owner);
    const bool names_peers = has_peers || (stored.members.size() > 1 && !is_placeholder);
    const bool was_ignored = continued < stored.version;
    if (is_disjoint && (was_ignored || (names_peers && !continues_files && !removes_owner))) {
      result = {stored, std::nullopt};
    } else {
      result.overriding = stored;
    }
  }
  return result;
}

}  // namespace paddock::zab
