#include "client/program/shell/input/file_bytes.h"

#include <sys/stat.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>

namespace paddock::client::shell {
namespace {

Fault unreadable_file(const std::string& name) {
  return make_fault("cannot read {}: {}", name, std::strerror(errno));
}

Result<InputFile> open_named_file(const std::string& file) {
  InputFile input(std::fopen(file.c_str(), "rbe"), [](std::FILE* opened) { std::fclose(opened); });
  if (!input) return unreadable_file(file);
  return input;
}

}  // namespace

Fault data_too_large(std::string_view what, size_t max_data) {
  return make_fault(
      FaultKind::too_large,
      "{} is too large: the limit is {} bytes (--max-data). A server accepts no more than its "
      "jute.maxbuffer, "
      "1048575 bytes by default",
      what, max_data);
}

Result<InputFile> open_input(const std::string& file) {
  if (file == "-") return InputFile(stdin, [](std::FILE*) {});
  return open_named_file(file);
}

Result<std::string> read_rest(std::FILE* input, const std::string& name, size_t limit) {
  std::string bytes;
  struct stat status {};
  if (::fstat(::fileno(input), &status) == 0 && S_ISREG(status.st_mode)) {
    const auto left = static_cast<size_t>(std::max<off_t>(status.st_size - ::ftello(input), 0));
    if (left > limit) return data_too_large(name, limit);
    bytes.reserve(left);
  }
  std::array<char, 1 << 16> chunk;
  while (const size_t count = std::fread(chunk.data(), 1, chunk.size(), input)) {
    if (count > limit - bytes.size()) return data_too_large(name, limit);
    bytes.append(chunk.data(), count);
    if (count < chunk.size()) break;
  }
  if (std::ferror(input) != 0) return unreadable_file(name);
  return bytes;
}

Result<std::string> read_file(const std::string& file, size_t limit) {
  const auto input = open_named_file(file);
  if (!input) return input.fault();
  return read_rest(input->get(), file, limit);
}

Result<std::string> read_file_or_input(const std::string& file, size_t limit) {
  return file == "-" ? read_rest(stdin, "standard input", limit) : read_file(file, limit);
}

}  // namespace paddock::client::shell
