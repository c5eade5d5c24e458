#include "server/main/commands/etcd_restored.h"

#include <fcntl.h>
#include <fmt/ranges.h>
#include <openssl/evp.h>
#include <sys/stat.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <map>
#include <sstream>

#include "protocol/config/text_file.h"
#include "protocol/etcd_snapshot/snapshot_file.h"
#include "protocol/jute/codec.h"
#include "protocol/jute/endian.h"
#include "server/config/atomic_file.h"
#include "server/etcd/transfer/imported_nodes.h"
#include "server/etcd_entry/cluster.h"
#include "server/main/commands/etcd_files.h"
#include "server/store/directory/epoch_file.h"
#include "server/store/directory/lineage_file.h"
#include "server/store/directory/seeding.h"
#include "server/store/directory/survey.h"
#include "server/store/snapshot/state_stream.h"
#include "server/zab/identity/lineage.h"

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

std::string modification_time(const std::string& path) {
  std::error_code unknown;
  return std::to_string(std::filesystem::last_write_time(path, unknown).time_since_epoch().count());
}

}  // namespace

bool has_wal_file(const std::string& directory) {
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator(directory, error)) {
    if (entry.path().extension() == ".wal") return true;
  }
  return error && error != std::errc::no_such_file_or_directory && error != std::errc::not_a_directory;
}

// Inode numbers alone are reused.
std::string file_identity(const std::string& path) {
  struct statx status {};
  if (statx(AT_FDCWD, path.c_str(), 0, STATX_INO | STATX_BTIME, &status) != 0) return "none";
  if ((status.stx_mask & STATX_BTIME) == 0) status.stx_btime = {};
  return fmt::format("{}@{}.{}", status.stx_ino, status.stx_btime.tv_sec, status.stx_btime.tv_nsec);
}

Status record_as_converted(const std::string& data_dir, const std::string& content) {
  return config::write_atomically(data_dir + "/etcd-entry/restored",
                                  fmt::format("{}\n{}\n{}\n{}\n", file_identity(data_dir + "/member/snap"),
                                              modification_time(data_dir + "/member/snap/db"),
                                              file_identity(data_dir + "/etcd-entry"), content));
}

Result<RestoredDirectory> RestoredDirectory::inspect(const EtcdMemberDir& member) {
  RestoredDirectory directory(member.place());
  if (member.has_stamp()) return directory;
  Status done = directory.read_wal(member.action() == etcd_entry::MemberAction::read_etcd_files);
  if (done && directory.wal_) done = directory.read_database();
  if (done) return directory;
  std::error_code unknown;
  if (!std::filesystem::exists(directory.entry_directory() + "/restored", unknown)) return done.fault();
  return make_fault(
      "etcd's files in {} have changed since Paddock last started. {}; move any .wal files away too. To "
      "discard that data instead: {}",
      member.place().data_dir, member.how_to_continue(), done.fault().message);
}

Status RestoredDirectory::read_wal(bool has_member) {
  const bool has_wal_dir = place_.log_dir != place_.data_dir && has_wal_file(place_.log_dir);
  if (!has_member && !has_wal_dir) return ok_status();
  auto wal = etcd_snapshot::summarize_wal(has_wal_dir ? place_.log_dir : place_.data_dir + "/member/wal");
  if (wal && wal->is_fresh_restore()) {
    wal_ = std::move(*wal);
    return ok_status();
  }
  return make_fault(
      "{} holds etcd's own data, which Paddock neither opens nor changes unless it is a complete, unused "
      "restore{}. Run `etcdctl snapshot save`, then `{}` into a new directory, and "
      "start there. Or start with an empty directory and PADDOCK_CLIENT_ADDRESS=2181, and, if etcd was shut "
      "down cleanly, run: paddock etcd import --skip-hash-check {}/member/snap/db",
      has_member ? place_.data_dir : place_.log_dir, wal ? "" : " (" + wal.fault().message + ")",
      etcd_restore_command(), place_.data_dir);
}

Status RestoredDirectory::read_database() {
  const std::string path = place_.data_dir + "/member/snap/db";
  if (const auto text = config::read_text(entry_directory() + "/restored")) {
    std::istringstream(*text) >> recorded_.database >> recorded_.modified >> recorded_.directory >>
        recorded_.content;
  }
  // Tools such as rsync replace a file in place, but only a restore replaces its directory.
  found_ = {file_identity(place_.data_dir + "/member/snap"), modification_time(path),
            file_identity(entry_directory()), recorded_.content};
  const bool is_recorded = !recorded_.content.empty();
  if (is_recorded && found_ == recorded_) return ok_status();

  const auto file = etcd_snapshot::SnapshotFile::open(path, etcd_snapshot::Checksum::skipped);
  if (!file) return file.fault();
  const etcd_snapshot::SnapshotInfo& info = (*file)->summary().info;
  // etcd has run with its WAL in another directory, or the file was replaced.
  if (info.applied_index > wal_->last_index)
    return make_fault("{} is not as `{}` wrote it; restore into a new directory", path,
                      etcd_restore_command());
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
  std::error_code unknown;
  if (!wal_ && !std::filesystem::exists(place_.data_dir + "/member/snap/" + kRestoredDatabase, unknown))
    return false;
  const auto epoch = store::noted_epoch(store::posix_env(), place_.data_dir + "/paddock");
  return epoch && *epoch <= kRestoredEpoch;
}

std::string RestoredDirectory::listed_name() const {
  return is_pending() && wal_->members.size() > 1 ? wal_->members.at(wal_->member_id).name : "";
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
    const bool is_alone = wal_->members.size() == 1;
    values["initial-cluster"] = is_alone ? "" : fmt::format("{}", fmt::join(members, ","));
    notices.push_back(fmt::format("the members are those that `{}` was given: {}", etcd_restore_command(),
                                  is_alone ? "only this one" : values["initial-cluster"]));
    const etcd_snapshot::WalMember& self = wal_->members.at(wal_->member_id);
    const std::string name = flags.text("name", self.name);
    const auto has_name = [&](const auto& entry) { return entry.second.name == name; };
    if (name != self.name && std::ranges::any_of(wal_->members, has_name))
      return flags.fault("name", fmt::format("the data directory was restored for '{}'", self.name));
    // etcdutl is often run without a URL. Its default does not replace the flag of a lone member.
    if (!is_alone || self.peer_urls != std::vector<std::string>{etcd_entry::kDefaultPeerUrl} ||
        flags.text("initial-advertise-peer-urls").empty()) {
      values["initial-advertise-peer-urls"] = fmt::format("{}", fmt::join(self.peer_urls, ","));
    }
  }
  for (const auto& [name, value] : values) {
    if (Status set = flags.set(*etcd_entry::find_flag(name), value, source); !set) return set;
  }
  return ok_status();
}

Status RestoredDirectory::convert(const EtcdMemberDir& member, const zab::Membership& members,
                                  std::vector<std::string>& notices) const {
  if (!is_pending()) return ok_status();
  const auto entries = store::list_directory(store::posix_env(), place_.store().data);
  const bool is_interrupted =
      !entries || (entries->has(store::kRestoringFile) && !entries->has(store::kFormatFile));
  // An earlier start has failed between the conversion and its record.
  if (recorded_.content.empty() && store_has_token() && !is_interrupted) return ok_status();
  // Seeding reuses the directories of an interrupted attempt, so that a restart loop does not fill the disk.
  const auto kept = is_interrupted ? std::string() : member.set_aside();
  if (!kept) return kept.fault();
  notices.push_back(fmt::format("this member starts from the snapshot in {}/member, at revision {}{}",
                                place_.data_dir, etcd::current_revision(*state_),
                                kept->empty() ? "" : "; its previous data is kept in " + *kept));
  zab::Lineage lineage = zab::Lineage().followed_by({kRestoredEpoch, token_, Zxid{}}, 0,
                                                    members.members.size() > 1 ? members : zab::Membership());
  // No other voter has agreed to this history, so it must neither replace theirs nor be replaced.
  lineage.began_alone = true;
  if (Status made = make_private_directory(entry_directory()); !made) return made;
  return store::seed_directories(store::posix_env(), store::resolve_dirs(place_.data_dir, place_.log_dir),
                                 *state_, zab::encode_lineage(lineage));
}

Status RestoredDirectory::record() const {
  if (!wal_ || found_ == recorded_) return ok_status();
  return record_as_converted(place_.data_dir, found_.content);
}

}  // namespace paddock
