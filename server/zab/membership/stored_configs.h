// Decides at a start between the operator's files and the later configurations in the data (rule "moved data
// follows the files"). Pure. It matters only if reconfiguration is enabled.
//
// A later stored configuration applies, unless it is foreign: it shares no peer address with the files, so
// the data comes from other machines. These exceptions keep a member in its own ensemble:
// 1. The data shows that reconfigurations have led from the addresses of the files to the stored ones, or
//    have removed its server while the directory is no recognized copy.
// 2. The files name only one server, and so does the stored configuration. Or that server is `localhost`, as
//    in the defaults of images, and the data was neither imported nor forced.
// They do not apply to a configuration that a leader has already ignored.
#pragma once

#include <optional>
#include <string_view>

#include "protocol/membership/membership.h"
#include "server/store/contract.h"

namespace paddock::zab {

// Both have peer addresses, and no host and port in common. A wildcard host is no address, and names are not
// resolved.
bool have_disjoint_addresses(const Membership& left, const Membership& right);

struct StoredConfigs {
  std::optional<Membership> foreign;     // the latest one; it and all earlier ones are ignored
  std::optional<Membership> overriding;  // the latest one that takes precedence over the files
};

// `config_node`: the text of /zookeeper/config in the checkpoint.
StoredConfigs examine_stored_configs(const Membership& files, std::string_view config_node,
                                     const store::Recovered& recovered);

}  // namespace paddock::zab
