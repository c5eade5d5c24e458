#include "server/store/directory/directory_id_file.h"

#include <charconv>
#include <string_view>

#include "server/store/directory/durable_file.h"
#include "server/store/directory/layout.h"
#include "server/store/directory/place_file.h"
#include "server/store/little_endian.h"

namespace paddock::store {
namespace {

constexpr std::string_view kDirectoryIdLabel = "paddock-directory ";

// The checksum covers the birth time of PLACE. A copy therefore loses the id even if a standalone server, a
// tool or an earlier release has made it an original in the meantime.
std::string directory_id_text(uint64_t id, const std::string& birth) {
  const std::string line = fmt::format("{}{:016x}\n", kDirectoryIdLabel, id);
  return fmt::format("{}xxh3 {:016x}\n", line, checksum_of(line + birth));
}

}  // namespace

Result<uint64_t> load_directory_id(Env& env, const std::string& directory, uint64_t unused) {
  const auto place = env.open(kPlaceFile.in(directory), Env::Open::existing);
  if (!place) return place.fault();
  const auto birth = (*place)->birth();
  if (!birth) return birth.fault();
  const auto copied = is_copy(env, directory);
  if (!copied) return copied.fault();
  const auto text = read_whole_file(env, kDirectoryIdFile.in(directory));
  if (!*copied && text && text->starts_with(kDirectoryIdLabel)) {
    uint64_t id = 0;
    std::from_chars(text->data() + kDirectoryIdLabel.size(), text->data() + text->size(), id, 16);
    if (*text == directory_id_text(id, *birth)) return id;
  }
  const Status done =
      write_whole_file(env, directory, kDirectoryIdFile.name, directory_id_text(unused, *birth));
  if (!done) return done.fault();
  return unused;
}

}  // namespace paddock::store
