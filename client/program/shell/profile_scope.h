// ProfileScope alone decides who may get a profile's secrets: the ports that the profile names, and those
// that its servers report. Any other port is contacted as if there were no profile.
//
// An unknown server's report about itself is never evidence. Nor is a loopback or wildcard address in the
// report of a remote server, because here it belongs to another program. The queries use none of the command
// line's TLS and login options, which may be meant for another server.
//
// Owner: the shell's thread. For an unknown address, the calls block while they query the profile's servers.
// If none of those responds, the address counts as foreign.
#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "client/cli/profile.h"
#include "client/program/shell/backups/admin_address.h"

namespace paddock::client::shell {

struct ServerIdentity;

// Whether each of `servers` is in `known`, by its name, or as an IP address that a known name resolves to.
bool are_all_among(const std::vector<HostPort>& servers, const std::vector<HostPort>& known);

class ProfileScope {
 public:
  // `options` are those of the command line.
  ProfileScope(cli::Profile profile, cli::Arguments options);

  // The settings with the profile.
  const Result<cli::Target>& own() const { return own_; }
  // The chroot of the profile's servers, or an empty string.
  const std::string& chroot() const { return named_.chroot; }
  bool is_default() const { return profile_.is_default; }
  // The settings for the servers that the shell starts with.
  Result<cli::Target> initial_target(const std::vector<HostPort>& servers);
  // These return `usual`, which has the profile's secrets, or else warn and return settings without them.
  Result<cli::Target> client_target(const std::vector<HostPort>& servers, const cli::Target& usual);
  Result<cli::Target> admin_target(const AdminAddress& address, const cli::Target& usual);

  // Whether the profile applies to all of these client ports.
  bool covers(const std::vector<HostPort>& servers);
  // Extends the profile to a client port, unless it returns false. Requires: a covered server reported it.
  bool admit_member(const HostPort& address);
  // Whether the line admin= names it.
  bool names_admin(const AdminAddress& address) const;
  // Those of admin_candidates() that the profile applies to. Requires: `server` is covered.
  std::vector<AdminAddress> admin_ports_of(const HostPort& server, const ServerIdentity& identity) const;

  // The members are queried at most once between two calls of this.
  void allow_new_query() { query_ = Query::none; }

 private:
  enum class Query { none, answered, failed };

  void query_members();
  bool is_on_this_host(const HostPort& server) const;
  bool can_be_member(const HostPort& address);
  void warn(const std::vector<HostPort>& ports, std::string_view key) const;
  Result<cli::Target> foreign();

  const cli::Profile profile_;
  cli::Arguments options_;
  const Result<cli::Target> own_;
  const ConnectString named_;
  std::vector<HostPort> known_ = named_.hosts;
  int64_t timeout_ms_ = 0;  // of each step of a query
  Query query_ = Query::none;
  MakeTransport query_transport_;  // valid once a query was answered
  // These are computed on demand.
  std::optional<bool> has_local_server_;
  std::optional<Result<cli::Target>> foreign_;
};

}  // namespace paddock::client::shell
