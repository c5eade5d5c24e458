// The exit codes of `paddock`, by class; promised in --help and docs/shell.md.
#pragma once

#include <string_view>

#include "protocol/base/error_code.h"

namespace paddock::client::shell {

enum class ExitCode : int {
  ok = 0,
  refused = 1,        // the server refused, or the answer is no: nothing found, different, unwell
  usage = 2,          // the arguments are wrong
  unreachable = 3,    // no server, or the connection was lost
  not_permitted = 4,  // missing permission, failed authentication
  conflict = 5,       // another version than expected; a transaction was refused
  interrupted = 130,  // Ctrl-C
  unknown_command = 127,
};

// The usual causes of ErrorCode::system_error.
inline constexpr std::string_view kServerLimitAdvice =
    "a server may have reached paddock.diskReserveMiB, paddock.maxMemoryMiB, paddock.maxWatches, "
    "paddock.maxEphemeralsPerSession or a related limit; see `paddock health`, and event=limit_reached in "
    "the servers' logs";

// For ErrorCode::session_closed_require_auth.
inline constexpr std::string_view kLoginRequiredAdvice =
    "the server requires a login (enforce.auth.enabled); use --digest, --sasl, --kerberos or --jaas";
// For ErrorCode::no_auth. To the server, a wrong digest password is just another identity.
inline constexpr std::string_view kAccessDeniedAdvice =
    "an ACL denies access; log in with --digest, --sasl, --kerberos or --cert, or check the user and "
    "password of your login";

// Requires: err is not ok.
ExitCode exit_code_of(ErrorCode err);

}  // namespace paddock::client::shell
