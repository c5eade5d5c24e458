#include "server/store/directory/format_file.h"

#include <optional>
#include <string_view>

#include "protocol/base/text.h"
#include "server/store/directory/durable_file.h"

namespace paddock::store {
namespace {

constexpr std::string_view kFormatLabel = "paddock-store ";
constexpr int kFormatVersion = 1;

}  // namespace

Result<bool> has_format(Env& env, const std::string& directory) {
  const std::string path = kFormatFile.in(directory);
  const auto text = read_whole_file(env, path);
  if (!text) return text.fault().error_number == ENOENT ? Result<bool>(false) : text.fault();
  const bool is_line = text->starts_with(kFormatLabel) && text->ends_with('\n');
  const auto version =
      is_line ? parse_number(text->substr(kFormatLabel.size(), text->size() - kFormatLabel.size() - 1))
              : std::nullopt;
  if (!version) return make_fault("{}: does not contain \"{}<version>\"", path, kFormatLabel);
  if (*version == kFormatVersion) return true;
  return make_fault("{}: has format version {}; this server reads version {}", path, *version,
                    kFormatVersion);
}

Status write_formats(Env& env, const StoreDirectories& store) {
  const std::string text = fmt::format("{}{}\n", kFormatLabel, kFormatVersion);
  const Status done = write_whole_file(env, store.log, kFormatFile.name, text);
  return done && store.data != store.log ? write_whole_file(env, store.data, kFormatFile.name, text) : done;
}

}  // namespace paddock::store
