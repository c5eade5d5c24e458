// Facts about a request that limits and statistics need before it is executed. Each function takes the opcode
// and the body. A malformed request is treated as harmless here, and is refused when it is executed.
#pragma once

#include <cstddef>
#include <string_view>

#include "protocol/client/opcode.h"
#include "znode/state.h"

namespace paddock::zookeeper {

// A view of `body`; the first operation's path for a multi. Empty if the request names none.
std::string_view path_asked(client::OpCode type, std::string_view body);
// An upper bound: a watch that exists already is counted again.
size_t watches_asked(client::OpCode type, std::string_view body);
// A client sends such a request by itself after a reconnect, and ignores the result.
constexpr bool restores_watches(client::OpCode type) {
  return type == client::OpCode::set_watches || type == client::OpCode::set_watches2;
}
// As watches_asked(), for the multiRead of a Keeper connection. ZooKeeper's sets no watches.
size_t watches_of_keeper_multi_read(std::string_view body);
size_t operations_of_multi_read(std::string_view body);
// Whether a read is likely to take milliseconds.
bool takes_long(const znode::State& state, client::OpCode type, std::string_view body);
// Whether a write may increase the memory in use.
bool grows(client::OpCode type, std::string_view body);
bool creates_ephemeral(client::OpCode type, std::string_view body);

}  // namespace paddock::zookeeper
