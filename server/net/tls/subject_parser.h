// Reads a subject as people and tools write it (RFC 2253), so that it can be compared with the subject of a
// certificate (subject_name.h). Pure.
#pragma once

#include <string>
#include <string_view>

#include "protocol/base/result.h"

namespace paddock::net {

// Returns `text` as comparable_subject() would have it for the certificate that it means. It refuses what
// could mean no certificate, or another one than it seems to. A fault continues "the subject ...".
Result<std::string> parse_subject(std::string_view text);

// Sorts the attributes that "+" joins in a result of subject_name(), because Java and OpenSSL write them in
// opposite orders.
std::string comparable_subject(std::string_view subject);

// The text for which parse_subject() returns `subject`. It has no control characters or final space.
std::string printable_subject(std::string_view subject);

}  // namespace paddock::net
