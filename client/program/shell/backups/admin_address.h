// AdminAddress: where the admin ports of an ensemble are, as --admin names them. Pure: resolves nothing.
//
//   a,b:9090                  plain HTTP; the port is 8080 unless it is named
//   https://a:8443,b:8443     TLS, for every host of the list
//   https://a/zk              the server's admin.commandURL is /zk
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "client/connect_string.h"
#include "protocol/base/result.h"

namespace paddock::client::shell {

inline constexpr uint16_t kAdminPort = 8080;

struct AdminAddress {
  std::vector<HostPort> hosts;
  bool is_secure = false;
  std::string commands = "/commands";  // without a slash at its end
};

// A fault names the part that is wrong.
Result<AdminAddress> parse_admin_address(std::string_view text);

}  // namespace paddock::client::shell
