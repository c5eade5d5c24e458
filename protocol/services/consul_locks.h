// Recognizes Consul's locks and sessions in the znodes that agents write (client/program/agent/layout.h), for
// the tools that must not revert them. The base path is a setting of the agents, so these go by the data.
// Pure.
#pragma once

#include <array>
#include <string>
#include <string_view>

namespace paddock::consul_locks {

// The data of a znode below <base>/kv that is only a parent of keys.
inline constexpr std::string_view kDirectoryData = "#consul directory\n";
// The children of the base in which agents keep track of sessions and locks.
inline constexpr auto kStateDirectories =
    std::to_array<std::string_view>({"sessions", "delays", "guards", "agents", "receipts", "expirers"});

// The session that holds the key, as a view into `data`. Empty: none.
std::string_view holder_of(std::string_view data);
// The key has a holder, or is the one in which Consul's semaphore lists its holders.
bool is_held(std::string_view data);
// The same key without a holder.
std::string released(std::string_view data);

bool is_session(std::string_view data);
// The same session, marked so that the agents refuse its renewal and release its keys.
std::string ended(std::string_view data);

}  // namespace paddock::consul_locks
