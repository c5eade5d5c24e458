// The host's side of service discovery: connects the replica to the HTTP and DNS ports.
#pragma once

#include <boost/asio/io_context.hpp>
#include <functional>
#include <memory>

#include "server/main/front_end_port.h"
#include "server/replica/replica.h"

namespace paddock {

// `step` runs a batch of the host. If discovery is off, the result only answers the other servers.
std::unique_ptr<FrontEndPort> make_discovery_port(boost::asio::io_context& io, const Settings& settings,
                                                  replica::Replica& replica, std::function<void()> step);

}  // namespace paddock
