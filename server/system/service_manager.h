// systemd's notification protocol, which units of Type=notify wait for. Any thread.
#pragma once

#include <string_view>

namespace paddock {

// Sends a state such as "READY=1" to $NOTIFY_SOCKET, if that is set. Ignores failures. Blocks for up to 5 s
// if the manager's queue is full, because a unit would wait forever for a dropped notification.
void notify_service_manager(std::string_view state);

}  // namespace paddock
