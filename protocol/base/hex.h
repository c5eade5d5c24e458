// Bytes as hexadecimal text, with two digits for each. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace paddock {

// In lower case.
std::string to_hex(std::string_view bytes);
// Accepts both cases, and no prefix, sign or blank.
std::optional<std::string> from_hex(std::string_view text);

}  // namespace paddock
