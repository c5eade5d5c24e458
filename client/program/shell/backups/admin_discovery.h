// Finds the admin port of the servers that --server names, and verifies that it is theirs. Several servers
// may share a host, so a port number alone does not identify a server.
//
// A Paddock server reports its admin address, a random instance id and its cluster in `srvr more`. The admin
// command `identity` reports the same ids. Apache ZooKeeper and earlier Paddock versions report neither. For
// them, the admin port must list a session that this command has just opened on the client port.
//
// Failure: reports to the shell and returns the exit code. No credentials reach a port before it is accepted.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "client/program/shell/backups/admin_port.h"

namespace paddock::client::shell {

// A server reports these facts on its client port.
struct ServerIdentity {
  std::string instance;  // empty: the server does not report its identity
  std::string cluster;   // empty: standalone, or not known
  std::string mode;      // empty: the server is not serving
  std::optional<AdminAddress> admin;
};
ServerIdentity parse_server_identity(std::string_view srvr_text);

// Where the admin port of the server at `client_host` may be reached, in the order to try.
std::vector<AdminAddress> admin_candidates(const std::string& client_host, const ServerIdentity& identity);

enum class AdminUse { backup, restore };
// Prepares `port` by kAdminFlag, kDigestFlag and --server. Refuses a chroot.
ExitCode find_admin_port(Shell& shell, const Arguments& arguments, AdminUse use, AdminPort& port);

}  // namespace paddock::client::shell
