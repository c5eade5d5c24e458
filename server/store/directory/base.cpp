#include "server/store/directory/base.h"

#include <charconv>
#include <optional>
#include <string_view>

#include "server/store/directory/durable_file.h"
#include "server/store/little_endian.h"

namespace paddock::store {
namespace {

constexpr uint64_t kBaseVersion = 1;

std::string encode_base(const Base& base) {
  std::string text = fmt::format("paddock-base {}\nnumber {}\nstate {}\nzxid {:016x}\n", kBaseVersion,
                                 base.number, base.has_checkpoint ? kCheckpointPart : kSnapshotPart,
                                 static_cast<uint64_t>(base.zxid.value));
  return text + fmt::format("xxh3 {:016x}\n", checksum_of(text));
}

// Returns 0 if there is no such number.
uint64_t number_after(std::string_view text, std::string_view label, int radix) {
  uint64_t number = 0;
  if (const size_t at = text.find(label); at != std::string_view::npos)
    std::from_chars(text.data() + at + label.size(), text.data() + text.size(), number, radix);
  return number;
}

// The parser is lenient, because the result must encode to the same text.
Result<Base> decode_base(const std::string& path, const std::string& text) {
  const Base base{number_after(text, "\nnumber ", 10), text.find("\nstate checkpoint") != std::string::npos,
                  Zxid{static_cast<int64_t>(number_after(text, "\nzxid ", 16))}};
  if (encode_base(base) == text) return base;
  if (const uint64_t version = number_after(text, "paddock-base ", 10); version > kBaseVersion) {
    return make_fault(FaultKind::corrupt, "{}: has format version {}; this server reads version {}", path,
                      version, kBaseVersion);
  }
  return make_fault(FaultKind::corrupt,
                    "{}: is damaged, so the current log and checkpoint cannot be identified", path);
}

}  // namespace

Result<Base> read_base(Env& env, const StoreDirectories& directories) {
  const std::string path = kBaseFile.in(directories.data);
  const auto read = read_file_if_exists(env, path);
  if (!read) return read.fault();
  const std::optional<std::string>& text = *read;
  return text ? decode_base(path, *text) : Base();
}

Status write_base(Env& env, const StoreDirectories& directories, const Base& base) {
  return write_whole_file(env, directories.data, kBaseFile.name, encode_base(base));
}

Status remove_other_bases(Env& env, const StoreDirectories& directories, const Base& base,
                          std::vector<std::string>* removed) {
  for (const std::string_view part : {kCheckpointPart, kSnapshotPart, kWalPart}) {
    const std::string& directory = part == kWalPart ? directories.log : directories.data;
    const bool is_needed = part == kWalPart || base.has_checkpoint == (part == kCheckpointPart);
    const auto names = env.list(directory);
    if (!names) return names.fault();
    for (const std::string& name : *names) {
      const auto number = base_of(name, part);
      if (!number || (is_needed && *number == base.number)) continue;
      const std::string path = fmt::format("{}/{}", directory, name);
      Status done =
          part == kSnapshotPart ? remove_file_if_there(env, directory, path) : remove_directory(env, path);
      if (!done) return done;
      if (removed != nullptr) removed->push_back(path);
    }
  }
  return ok_status();
}

}  // namespace paddock::store
