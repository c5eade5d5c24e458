#include "server/store/directory/damage.h"

#include "server/store/directory/directory_move.h"
#include "server/store/directory/durable_file.h"
#include "server/store/directory/server_id_file.h"

namespace paddock::store {
namespace {

constexpr char kDamageNote[] = "DAMAGE";
constexpr char kLock[] = "LOCK";

Result<std::string> unused_name(Env& env, const StoreDirectories& directories) {
  for (int number = 1;; ++number) {
    std::string name = fmt::format("{}{}", kDamagedPrefix, number);
    auto taken = env.exists(directories.data + "/" + name);
    if (taken.ok() && !*taken) taken = env.exists(directories.log + "/" + name);
    if (!taken.ok()) return taken.fault();
    if (!*taken) return name;
  }
}

Status put_aside(Env& env, const std::string& directory, const std::string& aside_name) {
  const auto names = env.list(directory);
  if (!names.ok()) return names.fault();
  const std::string aside = directory + "/" + aside_name;
  if (Status done = env.make_directories(aside); !done.ok()) return done;
  for (const std::string& name : *names) {
    if (name == kDamageNote || name == kLock || name == kServerIdName || is_quarantined(name)) continue;
    Status done = move_entry(env, fmt::format("{}/{}", directory, name), fmt::format("{}/{}", aside, name));
    if (!done.ok()) return done;
  }
  if (Status done = env.sync_directory(aside); !done.ok()) return done;
  return env.sync_directory(directory);
}

}  // namespace

bool is_quarantined(std::string_view name) {
  return name.starts_with(kDamagedPrefix) || name.starts_with("diverged-");
}

Result<std::string> read_damage(Env& env, const StoreDirectories& directories) {
  const std::string path = directories.data + "/" + kDamageNote;
  const auto exists = env.exists(path);
  if (!exists.ok()) return exists.fault();
  return *exists ? read_whole_file(env, path) : Result<std::string>(std::string());
}

Status put_damage_aside(Env& env, const StoreDirectories& directories, std::string_view why) {
  const auto noted = read_damage(env, directories);
  if (!noted.ok()) return noted.fault();
  if (noted->empty()) {
    if (Status done = write_whole_file(env, directories.data, kDamageNote, why); !done.ok()) return done;
  }
  const auto name = unused_name(env, directories);
  if (!name.ok()) return name.fault();
  if (Status done = put_aside(env, directories.data, *name); !done.ok()) return done;
  return directories.log == directories.data ? ok_status() : put_aside(env, directories.log, *name);
}

Status forget_damage(Env& env, const StoreDirectories& directories) {
  return remove_file_if_there(env, directories.data, directories.data + "/" + kDamageNote);
}

}  // namespace paddock::store
