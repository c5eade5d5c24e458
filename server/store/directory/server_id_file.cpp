#include "server/store/directory/server_id_file.h"

#include <charconv>
#include <string_view>

#include "server/store/directory/durable_file.h"
#include "server/store/directory/layout.h"
#include "server/store/little_endian.h"

namespace paddock::store {
namespace {

constexpr std::string_view kServerIdLabel = "paddock-id ";

std::string server_id_text(ServerId id) {
  const std::string line = fmt::format("{}{}\n", kServerIdLabel, id.value);
  return fmt::format("{}xxh3 {:016x}\n", line, checksum_of(line));
}

}  // namespace

std::optional<ServerId> read_server_id(Env& env, const std::string& directory) {
  const auto text = read_whole_file(env, kServerIdFile.in(directory));
  if (!text.ok() || !text->starts_with(kServerIdLabel)) return std::nullopt;
  ServerId id;
  std::from_chars(text->data() + kServerIdLabel.size(), text->data() + text->size(), id.value);
  return *text == server_id_text(id) ? std::optional(id) : std::nullopt;
}

Status write_server_id(Env& env, const std::string& directory, ServerId id) {
  return write_whole_file(env, directory, kServerIdFile.name, server_id_text(id));
}

}  // namespace paddock::store
