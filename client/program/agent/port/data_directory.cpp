#include "client/program/agent/port/data_directory.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <system_error>

#include "client/helpers.h"
#include "protocol/base/hash.h"
#include "protocol/base/hex.h"
#include "protocol/base/text.h"
#include "protocol/config/durable_files.h"
#include "protocol/config/owned_files.h"
#include "protocol/config/text_file.h"

namespace paddock::agent {
namespace {

std::string file_name(const std::string& id, std::string_view extension) {
  return to_hex(sha256(id)).append(extension);
}

Fault system_fault(std::string_view action, const std::string& path) {
  return make_fault("cannot {} {}: {}", action, path, std::generic_category().message(errno));
}

}  // namespace

Result<std::vector<std::string>> files_in(const std::string& directory, std::string_view extension) {
  std::vector<std::string> files;
  std::error_code error;
  for (std::filesystem::directory_iterator entry(directory, error), end; !error && entry != end;
       entry.increment(error)) {
    const std::string name = entry->path().filename();
    if (name.ends_with(extension) && !name.starts_with('.')) files.push_back(entry->path());
  }
  if (error) return make_fault("cannot read {}: {}", directory, error.message());
  std::sort(files.begin(), files.end());
  return files;
}

Result<std::unique_ptr<DataDirectory>> DataDirectory::open(const std::string& path) {
  owned_files::keep_owner(path);
  const bool is_new = ::access(path.c_str(), F_OK) != 0;
  if (owned_files::make_directories(path) != 0) return system_fault("create", path);
  const int descriptor = owned_files::open(path + "/.", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (descriptor < 0) return system_fault("open", path);
  if (is_new) ::fchmod(descriptor, S_IRWXU);
  auto directory = std::make_unique<DataDirectory>(path, descriptor);
  if (::flock(descriptor, LOCK_EX | LOCK_NB) != 0)
    return errno == EWOULDBLOCK ? make_fault("another agent is using {}", path) : system_fault("lock", path);
  if (const auto stored = config::read_file(path + "/node-id")) directory->node_id_ = trim(*stored);
  if (directory->node_id_.empty()) directory->node_id_ = client::with_dashes(client::make_guid());
  // Written every time, so that a directory that cannot be written is noticed at the start.
  if (const Status saved = directory->replace("node-id", directory->node_id_ + "\n", true); !saved)
    return saved.fault();
  return directory;
}

DataDirectory::~DataDirectory() {
  ::close(descriptor_);
}

Result<std::vector<std::string>> DataDirectory::definition_files() const {
  return files_in(path_, ".service");
}

std::string DataDirectory::state_of(const std::string& id) const {
  const auto text = config::read_file(path_ + "/" + file_name(id, ".state"));
  return text ? *text : "";
}

std::string DataDirectory::checks_of(const std::string& id) const {
  const auto text = config::read_file(path_ + "/" + file_name(id, ".checks"));
  return text ? *text : "";
}

Status DataDirectory::save_checks(const std::string& id, std::string_view text) const {
  ::unlinkat(descriptor_, file_name(id, ".service").c_str(), 0);  // a service file has replaced it
  return replace(file_name(id, ".checks"), text, true);
}

// The definition includes all checks.
Status DataDirectory::save_definition(const std::string& id, std::string_view text) const {
  Status saved = replace(file_name(id, ".service"), text, true);
  if (saved) ::unlinkat(descriptor_, file_name(id, ".checks").c_str(), 0);
  return saved;
}

Status DataDirectory::save_state(const std::string& id, std::string_view text, bool is_durable) const {
  return replace(file_name(id, ".state"), text, is_durable);
}

Status DataDirectory::remove(const std::string& id) const {
  for (const char* extension : {".service", ".checks", ".state"}) {
    const std::string name = file_name(id, extension);
    if (::unlinkat(descriptor_, name.c_str(), 0) != 0 && errno != ENOENT)
      return system_fault("remove", fmt::format("{}/{}", path_, name));
  }
  if (!durable_files::sync(descriptor_)) return system_fault("sync", path_);
  return ok_status();
}

Status DataDirectory::replace(const std::string& name, std::string_view text, bool is_durable) const {
  const std::string temporary = path_ + "/temporary";
  const std::string path = path_ + "/" + name;
  const durable_files::Options options{.mode = 0600, .flags = O_TRUNC | O_NOFOLLOW, .is_synced = is_durable};
  const bool is_written =
      durable_files::stage(temporary, text, options) &&
      (is_durable ? durable_files::commit(temporary, path).ok() : owned_files::rename(temporary, path) == 0);
  return is_written ? ok_status() : system_fault("write", path);
}

}  // namespace paddock::agent
