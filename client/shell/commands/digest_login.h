// The option --digest of the commands that use the shell's session.
#pragma once

#include <cstdlib>
#include <string_view>

#include "client/shell/ensemble/attendance.h"
#include "client/shell/shell.h"

namespace paddock::client::shell {

// Does nothing without the option. An error message names `path`. Requires: a session.
inline ExitCode log_in_with_digest(Shell& shell, const Arguments& arguments, std::string_view path) {
  if (!arguments.has(kDigestFlag.name)) return ExitCode::ok;
  const char* const password = std::getenv("PADDOCK_PASSWORD");
  if (password == nullptr) return shell.wrong_usage("--digest: $PADDOCK_PASSWORD is not set");
  const auto added = shell.zk().add_auth("digest", arguments.text(kDigestFlag.name) + ":" + password);
  return added ? ExitCode::ok : shell.refuse(added.err, path);
}

}  // namespace paddock::client::shell
