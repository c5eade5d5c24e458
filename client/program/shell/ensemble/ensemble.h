// The ensemble behind a connection: its configuration, and where each of its servers is reached.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "client/program/shell/shell.h"

namespace paddock::client::shell {

inline constexpr const char* kConfigPath = "/zookeeper/config";

// For each of `addresses`: the index of a server of `given` that has the same endpoint, if there is one.
std::vector<std::optional<size_t>> same_endpoints(const std::vector<HostPort>& given,
                                                  const std::vector<HostPort>& addresses);

struct ServerList {
  std::vector<HostPort> addresses;  // the given servers and those of the configuration, each once
  // The ids of members without an address: the configuration has no client ports, and servers share a host.
  std::vector<std::string> unlocated;
};

// The following functions require a session.

// `type` and `body`: a request that is answered with the configuration. It lies outside of every chroot, so
// it is asked for by the server's own path.
Outcome<NodeData> ask_for_config(Shell& shell, OpCode type, const std::string& body);
Outcome<NodeData> read_config(Shell& shell);
ServerList locate_servers(Shell& shell);
// The addresses of locate_servers().
std::vector<HostPort> all_servers(Shell& shell);

}  // namespace paddock::client::shell
