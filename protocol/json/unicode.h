// Finds and replaces what JSON cannot carry: bytes that are not UTF-8, and halves of surrogate pairs. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace paddock::json {

inline constexpr std::string_view kReplacementCharacter = "\xef\xbf\xbd";  // U+FFFD

// Returns the JSON `text` with U+FFFD for each invalid byte and each escape of a lone surrogate, as Go's
// encoding/json reads it. Returns nothing if it has neither.
std::optional<std::string> replace_broken_text(std::string_view text);

}  // namespace paddock::json
