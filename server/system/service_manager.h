// systemd's notification protocol, which units of Type=notify, such as etcd's, wait for. Any thread.
#pragma once

#include <string_view>

namespace paddock {

// Sends a state such as "READY=1" to $NOTIFY_SOCKET, if that is set. Never blocks, and ignores failures.
void notify_service_manager(std::string_view state);

}  // namespace paddock
