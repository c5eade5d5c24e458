// Recognizes passwords in what a user types, to warn about them and to keep them out of the command history.
//
// A login takes "user:password", but a digest ACL takes "user:hash". Servers accept any text as the hash, so
// an entry that contains the password matches no login and locks the user out.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "client/acl.h"
#include "protocol/base/result.h"

namespace paddock::client::shell {

// True for a digest entry "user:text" whose text is not a base64 hash of any algorithm in common use.
bool has_unhashed_digest(const OwnedAcl& entry);

// The ACL text with each such password replaced by its SHA-1 digest. Nothing if it has none or is invalid.
std::optional<std::string> with_hashed_digests(std::string_view acl_text);

// The text of the warning. `replacement` is the corrected command or argument.
std::string unhashed_digest_advice(std::string_view replacement);
// Prints that warning if the ACL needs it.
void warn_about_unhashed_digests(std::string_view acl_text);

// True for a login, or an ACL with a password. The line may have typing errors, such as an unclosed quote.
bool may_contain_password(std::string_view line);

}  // namespace paddock::client::shell
