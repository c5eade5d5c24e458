#include "server/main/commands/etcd_restored.h"

#include <fcntl.h>
#include <fmt/ranges.h>
#include <openssl/evp.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <map>
#include <sstream>

#include "protocol/config/text_file.h"
#include "protocol/etcd_snapshot/snapshot_file.h"
#include "protocol/jute/codec.h"
#include "protocol/jute/endian.h"
#include "server/config/atomic_file.h"
#include "server/etcd/transfer/imported_nodes.h"
#include "server/main/commands/etcd_files.h"
#include "server/store/directory/epoch_file.h"
#include "server/store/directory/lineage_file.h"
#include "server/store/directory/seeding.h"
#include "server/store/snapshot/state_stream.h"
#include "server/zab/history/lineage.h"

namespace paddock {
namespace {

constexpr uint32_t kRestoredEpoch = 1;

// The first 64 bits of a SHA-256, and never 0.
class RestoreHash {
 public:
  explicit RestoreHash(uint64_t cluster_id) {
    PADDOCK_CHECK(context_ && EVP_DigestInit_ex(context_.get(), EVP_sha256(), nullptr) == 1,
                  "OpenSSL has no SHA-256");
    add(fmt::format("{:016x}", cluster_id));
  }
  void add(std::string_view bytes) { EVP_DigestUpdate(context_.get(), bytes.data(), bytes.size()); }
  uint64_t finish() {
    std::array<char, EVP_MAX_MD_SIZE> digest{};
    EVP_DigestFinal_ex(context_.get(), reinterpret_cast<unsigned char*>(digest.data()), nullptr);
    return static_cast<uint64_t>(jute::load_long(digest.data())) | 1;
  }

 private:
  std::unique_ptr<EVP_MD_CTX, void (*)(EVP_MD_CTX*)> context_{EVP_MD_CTX_new(), EVP_MD_CTX_free};
};

// A directory that cannot be listed counts as holding something.
bool has_entry(const std::string& directory, std::string_view extension = "") {
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator(directory, error)) {
    if (extension.empty() || entry.path().extension() == extension) return true;
  }
  return error && error != std::errc::no_such_file_or_directory && error != std::errc::not_a_directory;
}

// It survives a rename, chown and touch, but no copy. Inode numbers alone are reused.
std::string file_identity(const std::string& path) {
  struct statx status {};
  if (statx(AT_FDCWD, path.c_str(), 0, STATX_INO | STATX_BTIME, &status) != 0) return "none";
  if ((status.stx_mask & STATX_BTIME) == 0) status.stx_btime = {};
  return fmt::format("{}@{}.{}", status.stx_ino, status.stx_btime.tv_sec, status.stx_btime.tv_nsec);
}

Status rename_if_there(const std::string& from, const std::string& to) {
  store::Env& env = store::posix_env();
  const auto exists = env.exists(from);
  if (!exists || !*exists) return exists ? ok_status() : exists.fault();
  const Status renamed = env.rename(from, to);
  return renamed ? env.sync_directory(std::filesystem::path(from).parent_path()) : renamed;
}

}  // namespace

Result<RestoredDirectory> RestoredDirectory::inspect(const recovery::ServerPlace& place) {
  RestoredDirectory directory(place);
  Status done = directory.read_wal();
  if (done && directory.wal_) done = directory.read_database();
  if (done) return directory;
  std::error_code unknown;
  if (!std::filesystem::exists(directory.entry_directory() + "/restored", unknown)) return done.fault();
  return make_fault(
      "etcd's files in {0} have changed since Paddock started from them. To continue with Paddock's data, "
      "move {0}/member and any .wal files away. To discard it instead: {1}",
      place.data_dir, done.fault().message);
}

Status RestoredDirectory::read_wal() {
  for (const std::string& directory : {place_.data_dir, place_.log_dir}) {
    if (access(directory.c_str(), R_OK | X_OK) == 0 || errno == ENOENT) continue;
    return make_fault("{} cannot be opened: {}", directory, std::strerror(errno));
  }
  const bool has_member = has_entry(place_.data_dir + "/member");
  const bool has_wal_dir = !place_.log_dir.empty() && has_entry(place_.log_dir, ".wal");
  if (!has_member && !has_wal_dir) return ok_status();
  auto wal = etcd_snapshot::summarize_wal(has_wal_dir ? place_.log_dir : place_.data_dir + "/member/wal");
  if (wal && wal->is_fresh_restore()) {
    wal_ = std::move(*wal);
    return ok_status();
  }
  return make_fault(
      "{} holds etcd's own data, which Paddock neither opens nor changes unless it is a complete, unused "
      "restore{}. Run `etcdctl snapshot save`, then `etcdutl snapshot restore` into a new directory, and "
      "start there. Or start with an empty directory and PADDOCK_CLIENT_ADDRESS=2181, and, if etcd was shut "
      "down cleanly, run: paddock etcd import --skip-hash-check {}/member/snap/db",
      has_member ? place_.data_dir : place_.log_dir, wal ? "" : " (" + wal.fault().message + ")",
      place_.data_dir);
}

Status RestoredDirectory::read_database() {
  const std::string path = place_.data_dir + "/member/snap/db";
  if (const auto text = config::read_text(entry_directory() + "/restored")) {
    std::istringstream(*text) >> recorded_.database >> recorded_.modified >> recorded_.directory >>
        recorded_.content;
  }
  std::error_code unknown;
  const auto modified = std::filesystem::last_write_time(path, unknown).time_since_epoch().count();
  // Tools such as rsync replace a file in place, but only a restore replaces its directory.
  found_ = {file_identity(place_.data_dir + "/member/snap"), std::to_string(modified),
            file_identity(entry_directory()), recorded_.content};
  const bool is_recorded = !recorded_.content.empty();
  if (is_recorded && found_ == recorded_) return ok_status();

  const auto file = etcd_snapshot::SnapshotFile::open(path, etcd_snapshot::Checksum::skipped);
  if (!file) return file.fault();
  const etcd_snapshot::SnapshotInfo& info = (*file)->summary().info;
  // etcd has run with its WAL in another directory, or the file was replaced.
  if (info.applied_index > wal_->last_index)
    return make_fault("{} is not as `etcdutl snapshot restore` wrote it; restore into a new directory", path);
  RestoreHash content(wal_->cluster_id);
  content.add(jute::encoded(info.manifest));
  const auto scan = [&](const etcd_snapshot::RecordVisitor& visit) {
    return (*file)->scan([&](const etcd_snapshot::Record& record) {
      content.add(jute::encoded(record));
      return visit(record);
    });
  };
  auto state = etcd::imported_state({info.manifest, scan, {}, ""}, recovery::options_for_any_tree());
  if (!state) return state.fault();
  found_.content = fmt::format("{:016x}", content.finish());
  // Two releases may convert the same records differently, and must then not share an identity.
  RestoreHash converted(wal_->cluster_id);
  Status hashed = store::stream_state(**state, quorum::SnapshotClosing::nothing, [&](std::string_view piece) {
    converted.add(piece);
    return ok_status();
  });
  token_ = converted.finish();

  const bool is_replaced = found_.database != recorded_.database && found_.directory == recorded_.directory;
  // The loss of the record must not revert a store that has served since.
  const bool is_converted = is_recorded ? found_.content == recorded_.content && !is_replaced
                                        : store_has_token() && !awaits_first_leader();
  if (!is_converted) state_ = std::move(*state);
  return hashed;
}

bool RestoredDirectory::store_has_token() const {
  const std::string directory = place_.data_dir + "/paddock";
  const auto epoch = store::noted_epoch(store::posix_env(), directory);
  if (!epoch || *epoch == 0) return false;
  const auto bytes = store::read_lineage(store::posix_env(), directory, *epoch);
  const zab::Lineage lineage = bytes ? zab::decode_lineage(*bytes) : zab::Lineage();
  return !lineage.marks.empty() && lineage.marks.front().token == token_;
}

bool RestoredDirectory::awaits_first_leader() const {
  if (!wal_) return false;
  const auto epoch = store::noted_epoch(store::posix_env(), place_.data_dir + "/paddock");
  return epoch && *epoch <= kRestoredEpoch;
}

Status RestoredDirectory::adjust(etcd_entry::Flags& flags, std::vector<std::string>& notices) const {
  if (!wal_) return ok_status();
  std::string source = fmt::format("the restore in {}/member", place_.data_dir);
  std::error_code unknown;
  if (!is_pending() && !std::filesystem::exists(place_.data_dir + "/paddock", unknown)) {
    source += " has already been used (restore again to lose all later writes)";
    notices.push_back(source + "; this member has lost its data, and waits for a leader's");
  }
  std::map<std::string, std::string> values = {{"initial-cluster-state", "existing"}};
  if (is_pending()) {
    std::vector<std::string> members;
    for (const auto& [id, member] : wal_->members) {
      for (const std::string& url : member.peer_urls)
        members.push_back(fmt::format("{}={}", member.name, url));
    }
    // A lone member keeps the name and URL of its flags, because etcdutl is often run without them.
    const bool is_alone = wal_->members.size() == 1;
    values["initial-cluster"] = is_alone ? "" : fmt::format("{}", fmt::join(members, ","));
    notices.push_back("the members are those that `etcdutl snapshot restore` was given: " +
                      (is_alone ? "only this one" : values["initial-cluster"]));
    const etcd_snapshot::WalMember& self = wal_->members.at(wal_->member_id);
    if (!is_alone && flags.text("name", "default") != self.name)
      return flags.fault("name", fmt::format("the data directory was restored for '{}'", self.name));
    if (!is_alone || flags.text("initial-advertise-peer-urls").empty()) {
      values["initial-advertise-peer-urls"] = fmt::format("{}", fmt::join(self.peer_urls, ","));
    }
  }
  for (const auto& [name, value] : values) {
    if (Status set = flags.set(*etcd_entry::find_flag(name), value, source); !set) return set;
  }
  return ok_status();
}

// Returns the new path of the data, or "" if there was none. `paddock histories` lists such directories.
Result<std::string> RestoredDirectory::quarantine() const {
  namespace fs = std::filesystem;
  const std::string log_dir = place_.log_dir.empty() ? place_.data_dir : place_.log_dir;
  std::error_code unknown;
  // Seeding reuses the directories of an interrupted attempt, so that a restart loop does not fill the disk.
  if (!store::expect_no_seeding(store::posix_env(), place_.data_dir + "/paddock")) return std::string();
  const bool has_data = fs::exists(place_.data_dir + "/paddock", unknown);
  const bool has_log = fs::exists(log_dir + "/paddock", unknown);
  std::string name;
  for (int number = 1; name.empty(); ++number) {
    name = fmt::format("/paddock-{}", number);
    if (fs::exists(place_.data_dir + name, unknown) || (has_log && fs::exists(log_dir + name, unknown)))
      name.clear();
  }
  Status done = rename_if_there(log_dir + "/paddock", log_dir + name);
  if (done) done = rename_if_there(place_.data_dir + "/paddock", place_.data_dir + name);
  if (done && has_data) done = rename_if_there(entry_directory(), place_.data_dir + name + "/etcd-entry");
  if (!done) return done.fault();
  fs::remove_all(entry_directory(), unknown);
  fs::remove(place_.data_dir + "/initialize", unknown);
  return has_data ? place_.data_dir + name : std::string();
}

Status RestoredDirectory::convert(const zab::Membership& members, std::vector<std::string>& notices) const {
  if (!is_pending()) return ok_status();
  // An earlier start has failed between the conversion and its record.
  if (recorded_.content.empty() && store_has_token() &&
      store::expect_no_seeding(store::posix_env(), place_.data_dir + "/paddock"))
    return ok_status();
  const auto kept = quarantine();
  if (!kept) return kept.fault();
  notices.push_back(fmt::format("this member starts from the snapshot in {}/member, at revision {}{}",
                                place_.data_dir, etcd::current_revision(*state_),
                                kept->empty() ? "" : "; its previous data is kept in " + *kept));
  zab::Lineage lineage = zab::Lineage().followed_by({kRestoredEpoch, token_, Zxid{}}, 0,
                                                    members.members.size() > 1 ? members : zab::Membership());
  // No other voter has agreed to this history, so it must neither replace theirs nor be replaced.
  lineage.began_alone = true;
  if (Status made = make_private_directory(entry_directory()); !made) return made;
  return store::seed_directories(store::posix_env(), place_.data_dir, place_.log_dir, *state_,
                                 zab::encode_lineage(lineage));
}

Status RestoredDirectory::record() const {
  if (!wal_ || found_ == recorded_) return ok_status();
  return config::write_atomically(entry_directory() + "/restored",
                                  fmt::format("{}\n{}\n{}\n{}\n", found_.database, found_.modified,
                                              file_identity(entry_directory()), found_.content));
}

}  // namespace paddock
