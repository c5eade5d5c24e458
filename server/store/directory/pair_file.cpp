#include "server/store/directory/pair_file.h"

#include <charconv>
#include <optional>
#include <string>
#include <string_view>

#include "server/store/directory/durable_file.h"
#include "server/store/little_endian.h"

namespace paddock::store {
namespace {

constexpr std::string_view kPairLabel = "paddock-pair ";

std::string pair_text(uint64_t id) {
  const std::string line = fmt::format("{}{:016x}\n", kPairLabel, id);
  return fmt::format("{}xxh3 {:016x}\n", line, checksum_of(line));
}

Result<std::optional<uint64_t>> read_pair_id(Env& env, const std::string& directory) {
  const auto file = read_file_if_exists(env, kPairFile.in(directory));
  if (!file) return file.fault();
  const std::string text = file->value_or("");
  uint64_t id = 0;
  if (text.starts_with(kPairLabel))
    std::from_chars(text.data() + kPairLabel.size(), text.data() + text.size(), id, 16);
  return text == pair_text(id) ? std::optional(id) : std::nullopt;
}

}  // namespace

Result<bool> are_of_different_stores(Env& env, const StoreDirectories& store) {
  if (store.data == store.log) return false;
  const auto data = read_pair_id(env, store.data);
  const auto log = data ? read_pair_id(env, store.log) : data;
  if (!log) return log.fault();
  return *data && *log && *data != *log;
}

Status pair_directories(Env& env, const StoreDirectories& store, uint64_t unused) {
  if (store.data == store.log) return ok_status();
  const auto data = read_pair_id(env, store.data);
  const auto log = data ? read_pair_id(env, store.log) : data;
  if (!log) return log.fault();
  const uint64_t id = data->value_or(log->value_or(unused));
  const Status done =
      *data == id ? ok_status() : write_whole_file(env, store.data, kPairFile.name, pair_text(id));
  return !done || *log == id ? done : write_whole_file(env, store.log, kPairFile.name, pair_text(id));
}

}  // namespace paddock::store
