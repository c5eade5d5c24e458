// ProfileScope decides which servers a profile applies to: those that it names, and the members that they
// report. Any other server is contacted as if there were no profile, so it gets none of the profile's
// secrets. What a server says about itself is never evidence.
//
// Owner: the shell's thread. For an unknown address, the calls block while they query the profile's servers.
// If none of those responds, the address counts as foreign.
#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "client/cli/connect.h"

namespace paddock::client::shell {

class ProfileScope {
 public:
  // `own` is the result of make_profile_target() for `options`.
  ProfileScope(cli::Target own, cli::Arguments options);

  // Whether the profile applies to all of these client ports.
  bool covers(const std::vector<HostPort>& servers);
  // Queries the profile's servers, and returns them with their members.
  const std::vector<HostPort>& members();
  // Requires: a covered server has reported them.
  void add_members(const std::vector<HostPort>& servers);

  const cli::Target& own() const { return own_; }
  // The settings without the profile. Warns about `servers`, unless there are none. `key` is the line of the
  // profile that lacks them.
  Result<cli::Target> foreign(const std::vector<HostPort>& servers, std::string_view key = "server");

 private:
  const cli::Target own_;
  const std::vector<HostPort> named_;
  std::vector<HostPort> known_ = named_;
  cli::Arguments options_;
  std::optional<Result<cli::Target>>
      foreign_;  // made on demand: the options may be invalid without the profile
};

// Whether each of `servers` is in `known`, by its name, or as an IP address that a known name resolves to.
bool are_all_among(const std::vector<HostPort>& servers, const std::vector<HostPort>& known);

}  // namespace paddock::client::shell
