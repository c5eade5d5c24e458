#include "server/store/directory/quarantine.h"

#include "server/store/directory/directory_move.h"
#include "server/store/directory/durable_file.h"

namespace paddock::store {
namespace {

Result<StoreDirectories> unused_quarantine(Env& env, const StoreDirectories& store) {
  for (int number = 1;; ++number) {
    StoreDirectories quarantine = store.subdirectory(fmt::format("{}{}", kQuarantinePrefix, number));
    auto is_taken = env.exists(quarantine.data);
    if (is_taken && !*is_taken) is_taken = env.exists(quarantine.log);
    if (!is_taken) return is_taken.fault();
    if (!*is_taken) return quarantine;
  }
}

Status move_to_quarantine(Env& env, const std::string& directory, const std::string& quarantine) {
  const auto names = env.list(directory);
  if (!names) return names.fault();
  Status done = env.make_directories(quarantine);
  for (const std::string& name : *names) {
    const auto stays = [&](const StoreFile& file) {
      return file.is(StoreFile::not_quarantined) && name == file.name;
    };
    if (!done || is_quarantined(name) || std::ranges::any_of(kStoreFiles, stays)) continue;
    done = move_entry(env, fmt::format("{}/{}", directory, name), fmt::format("{}/{}", quarantine, name));
  }
  if (done) done = env.sync_directory(quarantine);
  return done ? env.sync_directory(directory) : done;
}

}  // namespace

Status quarantine_store(Env& env, const StoreDirectories& store, std::string_view reason) {
  const auto earlier = read_file_if_exists(env, kDamageFile.in(store.data));
  if (!earlier) return earlier.fault();
  const auto quarantine = unused_quarantine(env, store);
  if (!quarantine) return quarantine.fault();
  Status done = ok_status();
  if (earlier->value_or("").empty()) done = write_whole_file(env, store.data, kDamageFile.name, reason);
  if (done) done = move_to_quarantine(env, store.data, quarantine->data);
  return done && store.log != store.data ? move_to_quarantine(env, store.log, quarantine->log) : done;
}

}  // namespace paddock::store
