#include "server/store/directory/durable_file.h"

namespace paddock::store {
namespace {

// Its name is durable when the directory is.
Status replace_file(Env& env, const std::string& path, std::string_view content) {
  const std::string temporary = path + ".new";
  auto file = env.open(temporary, Env::Open::create);
  if (!file.ok()) return file.fault();
  if (Status done = (*file)->truncate(0); !done.ok()) return done;  // what an earlier crash left of it
  if (Status done = (*file)->write_at(0, content); !done.ok()) return done;
  if (Status done = (*file)->sync_data(); !done.ok()) return done;
  return env.rename(temporary, path);
}

}  // namespace

Status write_whole_file(Env& env, const std::string& directory, const std::string& name,
                        std::string_view content) {
  if (Status done = replace_file(env, directory + "/" + name, content); !done.ok()) return done;
  return env.sync_directory(directory);
}

Status write_files_anew(Env& env, const std::string& directory,
                        std::initializer_list<std::string_view> names) {
  for (const std::string_view name : names) {
    const std::string path = fmt::format("{}/{}", directory, name);
    const auto exists = env.exists(path);
    if (!exists.ok()) return exists.fault();
    if (!*exists) continue;
    const auto content = read_whole_file(env, path);
    if (!content.ok()) return content.fault();
    if (Status done = replace_file(env, path, *content); !done.ok()) return done;
  }
  return env.sync_directory(directory);
}

Result<std::string> read_whole_file(Env& env, const std::string& path) {
  auto file = env.open(path, Env::Open::existing);
  if (!file.ok()) return file.fault();
  const auto size = (*file)->size();
  if (!size.ok()) return size.fault();
  return (*file)->read_at(0, *size);
}

Status expect_content(Env& env, const std::string& path, std::string_view expected) {
  auto file = env.open(path, Env::Open::existing);
  if (!file.ok()) return file.fault();
  const auto size = (*file)->size();
  if (!size.ok()) return size.fault();
  const auto content = (*file)->read_past_cache(0, expected.size());
  if (!content.ok()) return content.fault();
  if (*size == expected.size() && *content == expected) return ok_status();
  return make_fault("{}: the file differs from what was written", path);
}

}  // namespace paddock::store
