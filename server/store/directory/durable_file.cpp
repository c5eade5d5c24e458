#include "server/store/directory/durable_file.h"

#include "server/store/directory/layout.h"

namespace paddock::store {
namespace {

// The caller syncs the directory.
Status replace_file(Env& env, const std::string& path, std::string_view content) {
  const std::string temporary = path + ".new";
  auto file = env.open(temporary, Env::Open::create);
  if (!file) return file.fault();
  Status done = (*file)->truncate(0);  // a crash may have left an earlier attempt
  if (done) done = (*file)->write_at(0, content);
  if (done) done = (*file)->sync_data();
  return done ? env.rename(temporary, path) : done;
}

}  // namespace

Result<std::string> read_whole_file(Env& env, const std::string& path) {
  auto file = env.open(path, Env::Open::existing);
  if (!file) return file.fault();
  const auto size = (*file)->size();
  return size ? (*file)->read_at(0, *size) : size.fault();
}

Result<std::optional<std::string>> read_file_if_exists(Env& env, const std::string& path) {
  auto content = read_whole_file(env, path);
  if (content) return std::optional(std::move(*content));
  if (content.fault().error_number != ENOENT) return content.fault();
  return std::optional<std::string>();
}

Result<std::vector<std::string>> list_if_exists(Env& env, const std::string& directory) {
  auto names = env.list(directory);
  return names || names.fault().error_number != ENOENT ? std::move(names) : std::vector<std::string>();
}

Status expect_content(Env& env, const std::string& path, std::string_view expected) {
  auto file = env.open(path, Env::Open::existing);
  if (!file) return file.fault();
  const auto size = (*file)->size();
  if (!size) return size.fault();
  const auto content = (*file)->read_past_cache(0, expected.size());
  if (!content) return content.fault();
  if (*size == expected.size() && *content == expected) return ok_status();
  return make_fault(FaultKind::corrupt, "{}: the file differs from what was written", path);
}

Status write_whole_file(Env& env, const std::string& directory, const std::string& name,
                        std::string_view content) {
  const Status done = replace_file(env, directory + "/" + name, content);
  return done ? env.sync_directory(directory) : done;
}

Status rewrite_small_files(Env& env, const std::string& directory) {
  for (const StoreFile& file : kStoreFiles) {
    if (!file.is(StoreFile::rewritten)) continue;
    const auto read = read_file_if_exists(env, file.in(directory));
    if (!read) return read.fault();
    const std::optional<std::string>& content = *read;
    if (Status done = content ? replace_file(env, file.in(directory), *content) : ok_status(); !done)
      return done;
  }
  return env.sync_directory(directory);
}

Status remove_file_if_there(Env& env, const std::string& directory, const std::string& path) {
  const auto exists = env.exists(path);
  if (!exists || !*exists) return exists ? ok_status() : exists.fault();
  const Status done = env.remove(path);
  return done ? env.sync_directory(directory) : done;
}

Status remove_directory(Env& env, const std::string& directory) {
  auto names = env.list(directory);
  if (!names) return names.fault().error_number == ENOENT ? ok_status() : names.fault();
  for (std::string& name : *names) name.insert(0, directory + "/");
  Status done = remove_files(env, *names);
  if (done) done = env.sync_directory(directory);
  return done ? env.remove(directory) : done;
}

Status remove_files(Env& env, const std::vector<std::string>& paths) {
  for (const std::string& path : paths) {
    if (Status done = env.remove(path); !done) return done;
  }
  return ok_status();
}

}  // namespace paddock::store
