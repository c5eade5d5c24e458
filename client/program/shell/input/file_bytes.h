// Reads files that are named on the command line.
#pragma once

#include <cstdint>
#include <cstdio>
#include <memory>
#include <string>
#include <string_view>

#include "protocol/base/result.h"

namespace paddock::client::shell {

// The default of --max-data. A server with default settings cannot return a larger node.
inline constexpr size_t kDefaultMaxData = size_t{64} << 20;

// The longest text that may encode `max_data` bytes in a script or a JSON file: base64 and some syntax.
inline constexpr size_t max_encoded_size(size_t max_data) {
  return max_data + max_data / 2 + (size_t{1} << 17);
}

// "WHAT is larger than the limit ...", with the names of the settings.
Fault data_too_large(std::string_view what, size_t max_data);

// Closes the file unless it is standard input.
using InputFile = std::unique_ptr<std::FILE, void (*)(std::FILE*)>;
// "-" is standard input. A fault names the file and the cause.
Result<InputFile> open_input(const std::string& file);

// Reads to the end. Input of more than `limit` bytes is rejected without reading the rest of it. A fault
// names the file and the cause.
Result<std::string> read_rest(std::FILE* input, const std::string& name, size_t limit);
Result<std::string> read_file(const std::string& file, size_t limit = SIZE_MAX);
// As read_file(), but "-" is standard input.
Result<std::string> read_file_or_input(const std::string& file, size_t limit = SIZE_MAX);

}  // namespace paddock::client::shell
