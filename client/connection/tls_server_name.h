// TLS to one chosen address of a host name.
#pragma once

#include <string>

#include "client/transport.h"

namespace paddock::client {

// The TLS transports of `make` then send and verify `name`, whichever address they connect to. Other
// transports stay as they are, and so does a null `make`.
MakeTransport with_server_name(MakeTransport make, std::string name);

}  // namespace paddock::client
