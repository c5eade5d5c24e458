// TCP, without anything above it.
#pragma once

#include "client/transport.h"

namespace paddock::client {

// The reason with which a transport fails while the lookup of the server's name continues in the background.
inline constexpr std::string_view kNameLookupPending = "DNS lookup pending";

std::shared_ptr<Transport> make_tcp_transport(const boost::asio::any_io_executor& executor);

}  // namespace paddock::client
