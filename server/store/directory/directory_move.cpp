#include "server/store/directory/directory_move.h"

#include <cerrno>
#include <filesystem>
#include <system_error>
#include <vector>

#include "server/store/directory/durable_file.h"
#include "server/store/directory/layout.h"

namespace paddock::store {
namespace {

// The entries of a directory. A fault for anything else, also for a symbolic link to a directory.
Result<std::vector<std::string>> list_real_directory(Env& env, const std::string& path) {
  std::error_code unknown;
  if (std::filesystem::is_symlink(path, unknown)) return make_fault("{}: is a symbolic link", path);
  return env.list(path);
}

// Hard links need no space, and keep the owners, times and locks of the files.
Status link_tree(Env& env, const std::string& from, const std::string& to) {
  const auto names = list_real_directory(env, from);
  if (!names.ok()) return env.link(from, to);
  if (Status done = env.make_directories(to); !done.ok()) return done;
  for (const std::string& name : *names) {
    Status done = link_tree(env, fmt::format("{}/{}", from, name), fmt::format("{}/{}", to, name));
    if (!done.ok()) return done;
  }
  return env.sync_directory(to);
}

Status remove_tree(Env& env, const std::string& path) {
  if (const auto names = list_real_directory(env, path); names.ok()) {
    for (const std::string& name : *names) {
      if (Status done = remove_tree(env, fmt::format("{}/{}", path, name)); !done.ok()) return done;
    }
    if (Status done = env.sync_directory(path); !done.ok()) return done;
  }
  return env.remove(path);
}

}  // namespace

bool is_in_lower_layer(const Fault& fault) {
  return fault.error_number == EXDEV;
}

bool is_mount_point(const Fault& fault) {
  return fault.error_number == EBUSY;
}

Status move_entry(Env& env, const std::string& from, const std::string& to) {
  Status done = env.rename(from, to);
  if (done.ok() || !is_in_lower_layer(done.fault())) return done;
  const std::filesystem::path target(to);
  const std::string parent = target.parent_path();
  const std::string unfinished = fmt::format("{}/.{}.new", parent, target.filename().string());
  const auto is_left_over = env.exists(unfinished);
  if (!is_left_over.ok()) return is_left_over.fault();
  done = *is_left_over ? remove_tree(env, unfinished) : ok_status();
  if (done.ok()) done = link_tree(env, from, unfinished);
  if (done.ok()) done = env.rename(unfinished, to);
  if (!done.ok()) {
    (void)remove_tree(env, unfinished);
    return done;
  }
  done = env.sync_directory(parent);
  if (done.ok()) done = remove_file_if_there(env, from, kFormatFile.in(from));
  return done.ok() ? remove_tree(env, from) : done;
}

Status move_durably(Env& env, const std::string& from, const std::string& to) {
  Status done = move_entry(env, from, to);
  if (done.ok()) done = env.sync_directory(std::filesystem::path(to).parent_path());
  return done.ok() ? env.sync_directory(std::filesystem::path(from).parent_path()) : done;
}

}  // namespace paddock::store
