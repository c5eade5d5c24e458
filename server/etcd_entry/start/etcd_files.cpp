#include "server/etcd_entry/start/etcd_files.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <sstream>

#include "protocol/base/text.h"
#include "protocol/config/durable_files.h"
#include "protocol/config/owned_files.h"
#include "protocol/config/text_file.h"
#include "protocol/reports/port_report.h"
#include "server/etcd_entry/member_layout.h"
#include "server/net/tls/self_signed.h"
#include "server/store/directory/directory_move.h"
#include "server/system/image.h"

namespace paddock {
namespace {

std::string how_to_move_from_etcd() {
  return fmt::format(
      "Paddock and etcd cannot be members of one cluster. To move, run `etcdctl snapshot save`, stop all "
      "members, run `{}` into a new data directory for each, and start Paddock on those. "
      "`paddock etcd import` loads a snapshot into a separate cluster instead",
      etcd_restore_command());
}

// Some file systems have no permissions, so errors are ignored.
void restrict_mode(const std::string& path, mode_t mode) {
  const int file = owned_files::open(path, O_RDONLY | O_CLOEXEC);
  if (file < 0) return;
  fchmod(file, mode);
  close(file);
}

}  // namespace

const char* etcd_restore_command() {
  return runs_in_image() ? "etcdctl snapshot restore" : "etcdutl snapshot restore";
}

std::string store_path(const std::string& directory) {
  return store::DataDirs{directory}.store().data;
}

std::vector<std::string> quarantines_in(const std::string& directory) {
  std::vector<std::string> paths;
  for (const std::string& name : names_in_directory(directory)) {
    if (name.starts_with(store::kAsidePrefix)) paths.push_back(fmt::format("{}/{}", directory, name));
  }
  return paths;
}

std::optional<uint32_t> epoch_in(const std::string& server_dir) {
  const store::DataDirs dirs{server_dir};
  const auto survey = store::survey_store(store::posix_env(), dirs, dirs.store());
  if (!survey || !survey->epochs) return std::nullopt;
  return survey->epochs->value_or(store::Epochs()).current;
}

bool is_present(const std::string& path) {
  std::error_code unknown;
  return std::filesystem::exists(path, unknown);
}

std::string first_bytes_of(const std::string& path) {
  std::string bytes(512, '\0');
  std::ifstream file(path, std::ios::binary);
  file.read(bytes.data(), static_cast<std::streamsize>(bytes.size()));
  bytes.resize(static_cast<size_t>(file.gcount()));
  return bytes;
}

std::string first_word_in(const std::string& path) {
  std::string word;
  std::istringstream(first_bytes_of(path)) >> word;
  return word;
}

std::string file_identity(const std::string& path) {
  struct statx status {};
  if (statx(AT_FDCWD, path.c_str(), 0, STATX_INO | STATX_BTIME, &status) != 0) return "none";
  if ((status.stx_mask & STATX_BTIME) == 0) status.stx_btime = {};
  return fmt::format("{}@{}.{}", status.stx_ino, status.stx_btime.tv_sec, status.stx_btime.tv_nsec);
}

Status expect_readable(const std::string& path) {
  std::error_code unknown;
  if (access(path.c_str(), std::filesystem::is_directory(path, unknown) ? R_OK | X_OK : R_OK) == 0)
    return ok_status();
  if (errno != ENOENT) return make_fault("{} cannot be opened: {}", path, std::strerror(errno));
  if (!std::filesystem::is_symlink(path, unknown)) return ok_status();
  return make_fault("{} is a link to {}, which is missing. Mount its disk, or create it", path,
                    std::filesystem::read_symlink(path, unknown).string());
}

// The new name becomes durable first, so that no crash leaves neither.
Status rename_if_there(const std::string& from, const std::string& to) {
  store::Env& env = store::posix_env();
  const auto exists = env.exists(from);
  if (!exists || !*exists) return exists ? ok_status() : exists.fault();
  return store::move_durably(env, from, to);
}

Status copy_content(const std::string& from, const std::string& to) {
  // Env would open the source for writing too, and it may be read-only.
  const int source = owned_files::open(from, O_RDONLY | O_CLOEXEC);
  if (source < 0) return store::system_fault(errno, "open", from);
  const auto target = store::posix_env().open(to, store::Env::Open::create_new);
  Status done = target ? ok_status() : target.fault();
  std::string piece(size_t{1} << 20, '\0');
  for (uint64_t offset = 0; done;) {
    const ssize_t count = read(source, piece.data(), piece.size());
    if (count < 0) done = store::system_fault(errno, "read", from);
    if (count <= 0) break;
    done = (*target)->write_at(offset, {piece.data(), static_cast<size_t>(count)});
    offset += static_cast<uint64_t>(count);
  }
  close(source);
  return done ? (*target)->sync_data() : done;
}

Status remove_durably(const std::string& path) {
  if (!is_present(path)) return ok_status();
  const Status removed = store::posix_env().remove(path);
  return removed ? store::posix_env().sync_directory(std::filesystem::path(path).parent_path()) : removed;
}

Status make_private_directory(const std::string& path) {
  return store::posix_env().make_directories(path);
}

Status provide_certificate(const etcd_entry::AutoCertificate& wanted) {
  // A restart ends the warning of `paddock health`.
  constexpr int kRenewalDays = reports::kCertificateWarningSeconds / 86'400;
  const auto certificate = config::read_text(wanted.certificate_file());
  const auto key = config::read_text(wanted.key_file());
  if (certificate && key && net::is_usable_for({*certificate, *key}, kRenewalDays)) return ok_status();
  const auto made = net::make_self_signed(wanted.hosts, wanted.years * 365);
  if (!made) return made.fault();
  Status done = make_private_directory(wanted.directory);
  restrict_mode(wanted.directory, S_IRWXU);
  if (done) done = durable_files::replace(wanted.key_file(), made->key);
  restrict_mode(wanted.key_file(), S_IRUSR | S_IWUSR);
  return done ? durable_files::replace(wanted.certificate_file(), made->certificate) : done;
}

Fault note_etcd_peer(const std::string& server_dir, const std::string& address) {
  const etcd_entry::EntryFiles entry = etcd_entry::entry_files(server_dir);
  Status noted = make_private_directory(entry.directory);
  if (noted) noted = durable_files::replace(entry.etcd_peer(), address + "\n");
  return make_fault("the peer {} is a real etcd. {}{}", address, how_to_move_from_etcd(),
                    noted ? "" : "; " + noted.fault().message);
}

Status expect_no_etcd_peer(const std::string& server_dir) {
  const std::string note = etcd_entry::entry_files(server_dir).etcd_peer();
  const auto address = config::read_text(note);
  if (!address) return ok_status();
  return make_fault(
      "an earlier start found a real etcd at the peer {}, and this member does not have its keys. {}. To "
      "start with an empty keyspace, delete {}",
      trim(*address), how_to_move_from_etcd(), note);
}

}  // namespace paddock
