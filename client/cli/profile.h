// Profiles: text files with the servers, the TLS files and the login of one ensemble (docs/shell.md).
//
// Precedence: options, a selected profile, variables, the default profile. Which servers may get a profile's
// secrets is decided in client/program/shell/profile_scope.h. A fault names the file and the line, and shows
// no secret.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "client/cli/command.h"
#include "client/cli/connect.h"

namespace paddock::client::cli {

struct Profile {
  std::string path;
  bool is_default = false;
  Arguments settings = {};  // as options: the key "ca" is "--ca"
};

// The keys, as options.
std::vector<FlagSpec> profile_keys();
// Pure. Relative file names get `directory` as a prefix.
Result<Arguments> parse_profile(std::string_view text, const std::string& directory);

// Reads the profile that --profile or $PADDOCK_PROFILE selects, or else the default one if it exists. Warns
// about secrets that all users can read.
Result<std::optional<Profile>> load_profile(const Arguments& options, Warn warn);

// Reads exactly this file, and no variable. The names of its files are relative to the working directory if
// `path` is.
Result<Profile> read_profile_file(const std::string& path);
// One warning for each of the profile's files that has a secret which all users can read.
std::vector<std::string> public_secret_warnings(const Profile& profile);
// The value of `password`, or the first line of `password-file`. Empty if `settings` have neither.
Result<std::string> profile_password(const Arguments& settings);

// The target for the profile's own servers, whatever --server says.
Result<Target> make_profile_target(const Profile& profile, Arguments options, Warn warn);
// The target for asking those servers about another address. It has nothing from `options`, and no password
// that may be meant for that address.
Result<Target> make_query_target(Profile profile, const Arguments& options);

}  // namespace paddock::client::cli
