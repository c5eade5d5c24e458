// The flags that backup and restore share.
#pragma once

#include "client/shell/arguments.h"

namespace paddock::client::shell {

inline constexpr FlagSpec kFromFlag{"--from", "DIR", "the whole tree as a backup has it (backup)"};
inline constexpr FlagSpec kAdminFlag{
    "--admin", "HOST:PORT",
    "the admin port, with https:// in front for TLS; otherwise 8080 on the hosts of --server"};

}  // namespace paddock::client::shell
