// Text files as people and editors save them: UTF-8 with or without a byte order mark, or UTF-16 with one.
#pragma once

#include <string>
#include <string_view>

#include "protocol/base/result.h"

namespace paddock::config {

// Returns the bytes of a file. A fault names the file.
Result<std::string> read_file(const std::string& path);

bool has_utf16_mark(std::string_view bytes);
std::string_view without_utf8_mark(std::string_view bytes);

// As UTF-8 without a mark. Bytes of a legacy code page stay what they are: nothing says which page it was. A
// fault names the line that is no text.
Result<std::string> decode_text(std::string bytes);
// The same of a file; a fault names it. Blocks.
Result<std::string> read_text(const std::string& path);

// How many lines end before `end`: with \n, \r\n or \r.
int line_ends(std::string_view text, size_t end);

// The first line with bytes that are not UTF-8, counted from 1; 0: there is none.
int first_legacy_line(std::string_view text);

}  // namespace paddock::config
