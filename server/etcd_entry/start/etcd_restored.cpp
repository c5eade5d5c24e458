#include "server/etcd_entry/start/etcd_restored.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <map>

#include "protocol/base/hash.h"
#include "protocol/base/text.h"
#include "protocol/etcd_snapshot/snapshot_file.h"
#include "protocol/jute/codec.h"
#include "protocol/jute/endian.h"
#include "server/etcd/transfer/imported_nodes.h"
#include "server/etcd_entry/cluster.h"
#include "server/etcd_entry/start/etcd_earlier_layout.h"
#include "server/etcd_entry/start/etcd_files.h"
#include "server/etcd_entry/start/etcd_stamps.h"
#include "server/recovery/context.h"
#include "server/store/directory/lineage_file.h"
#include "server/store/directory/seeding.h"
#include "server/store/snapshot/state_stream.h"
#include "server/zab/identity/lineage.h"

namespace paddock {
namespace {

constexpr uint32_t kRestoredEpoch = 1;

// The first 64 bits of a SHA-256, and never 0.
class RestoreHash {
 public:
  explicit RestoreHash(uint64_t cluster_id) { add(fmt::format("{:016x}", cluster_id)); }
  void add(std::string_view bytes) { sha256_.add(bytes); }
  uint64_t finish() { return static_cast<uint64_t>(jute::load_long(sha256_.finish().data())) | 1; }

 private:
  Sha256 sha256_;
};

bool has_restored_epoch(const std::string& server_dir) {
  const auto epoch = epoch_in(server_dir);
  return epoch && *epoch <= kRestoredEpoch;
}

bool has_interrupted_seeding(const std::string& server_dir) {
  const store::Listing entries = list_store(server_dir);
  return entries.has(store::kRestoringFile) && !entries.has(store::kFormatFile);
}

}  // namespace

bool awaits_first_leader(const etcd_entry::MemberLayout& layout) {
  return is_present(layout.restored_database()) && has_restored_epoch(layout.member());
}

Result<RestoredDirectory> RestoredDirectory::inspect(const EtcdMemberDir& member) {
  RestoredDirectory directory(member);
  const std::string log_dir = member.current().log_dir;
  const bool has_wal_dir = !wal_files_in(log_dir).empty();
  const bool is_unused = !member.has_member_files() && !member.has_store();
  if (member.action() != etcd_entry::MemberAction::read_etcd_files && !(is_unused && has_wal_dir))
    return directory;
  Status done = directory.read_wal(has_wal_dir ? log_dir : member.layout().wal());
  if (done && is_unused) {
    return make_fault(
        "{} holds the log of a restore, but {} is missing. Restore again, or to start empty, run `{}`",
        log_dir, member.layout().database(), member.command_to_start_empty());
  }
  if (done) done = directory.read_database();
  if (done) return directory;
  if (!member.has_store()) return done.fault();
  return make_fault(
      "etcd's files in {} have changed since Paddock last started. To continue with Paddock's data, run "
      "`{}`. "
      "To discard that data instead: {}",
      member.layout().member(), member.command_to_continue(), done.fault().message);
}

Status RestoredDirectory::read_wal(const std::string& directory) {
  auto wal = etcd_snapshot::summarize_wal(directory);
  if (wal && wal->is_fresh_restore()) {
    wal_ = std::move(*wal);
    return ok_status();
  }
  return make_fault(
      "{} holds etcd's own data, which Paddock neither opens nor changes unless it is a complete, unused "
      "restore{}. Run `etcdctl snapshot save`, then `{}` into a new directory, and "
      "start there. Or start with an empty directory and PADDOCK_CLIENT_ADDRESS=2181, and, if etcd was shut "
      "down cleanly, run: paddock etcd import --skip-hash-check {}",
      member_.has_member_files() ? member_.layout().data_dir : directory,
      wal ? "" : " (" + wal.fault().message + ")", etcd_restore_command(),
      shell_word(member_.layout().database()));
}

Status RestoredDirectory::read_database() {
  const etcd_entry::MemberLayout& layout = member_.layout();
  if (member_.has_earlier_layout() && is_untouched_restore(layout)) return ok_status();
  const std::string path = layout.database();
  const auto file = etcd_snapshot::SnapshotFile::open(path, etcd_snapshot::Checksum::skipped);
  if (!file) return file.fault();
  const etcd_snapshot::SnapshotInfo& info = (*file)->summary().info;
  // etcd has run with its WAL in another directory, or the file was replaced.
  if (info.applied_index > wal_.last_index)
    return make_fault("{} is not as `{}` wrote it; restore into a new directory", path,
                      etcd_restore_command());
  RestoreHash content(wal_.cluster_id);
  content.add(jute::encoded(info.manifest));
  const auto scan = [&](const etcd_snapshot::RecordVisitor& visit) {
    return (*file)->scan([&](const etcd_snapshot::Record& record) {
      content.add(jute::encoded(record));
      return visit(record);
    });
  };
  auto state = etcd::imported_state({info.manifest, scan, {}, ""}, recovery::options_for_any_tree());
  if (!state) return state.fault();
  // Two releases may convert the same records differently, and must then not share an identity.
  RestoreHash converted(wal_.cluster_id);
  Status hashed = store::stream_state(**state, quorum::SnapshotClosing::nothing, [&](std::string_view piece) {
    converted.add(piece);
    return ok_status();
  });
  token_ = converted.finish();

  // The loss of an earlier release's record must not revert a store that has served since.
  const bool is_converted = member_.has_earlier_layout() &&
                            is_recorded_restore(layout, fmt::format("{:016x}", content.finish()))
                                .value_or(has_token(layout.data_dir) && !has_restored_epoch(layout.data_dir));
  if (!is_converted) state_ = std::move(*state);
  return hashed;
}

bool RestoredDirectory::has_token(const std::string& server_dir) const {
  const std::string directory = store_path(server_dir);
  const auto epoch = epoch_in(server_dir);
  if (!epoch || *epoch == 0) return false;
  const auto bytes = store::read_lineage(store::posix_env(), directory, *epoch);
  const zab::Lineage lineage = bytes ? zab::decode_lineage(*bytes) : zab::Lineage();
  return !lineage.marks.empty() && lineage.marks.front().token == token_;
}

bool RestoredDirectory::replaces_data() const {
  if (!is_pending() || member_.has_earlier_layout()) return is_pending();
  const std::string member = member_.layout().member();
  if (has_interrupted_seeding(member)) return false;
  return !has_token(member) || !stamp_of_store(store_path(member)).id.empty();
}

std::string RestoredDirectory::listed_name() const {
  return is_pending() && wal_.members.size() > 1 ? wal_.members.at(wal_.member_id).name : "";
}

Status RestoredDirectory::adjust(etcd_entry::Flags& flags, std::vector<std::string>& notices) const {
  if (!is_pending()) return ok_status();
  std::vector<std::string> members;
  for (const auto& [id, member] : wal_.members) {
    for (const std::string& url : member.peer_urls) members.push_back(fmt::format("{}={}", member.name, url));
  }
  const bool is_alone = wal_.members.size() == 1;
  std::map<std::string, std::string> values = {{"initial-cluster-state", "existing"}};
  values["initial-cluster"] = is_alone ? "" : fmt::format("{}", fmt::join(members, ","));
  notices.push_back(fmt::format("the members are those that `{}` was given: {}", etcd_restore_command(),
                                is_alone ? "only this one" : values["initial-cluster"]));
  const etcd_snapshot::WalMember& self = wal_.members.at(wal_.member_id);
  const std::string name = flags.text("name", self.name);
  const auto has_name = [&](const auto& entry) { return entry.second.name == name; };
  if (name != self.name && std::ranges::any_of(wal_.members, has_name))
    return flags.fault("name", fmt::format("the data directory was restored for '{}'", self.name));
  // etcdutl is often run without a URL. Its default does not replace the flag of a lone member.
  if (!is_alone || self.peer_urls != std::vector<std::string>{etcd_entry::kDefaultPeerUrl} ||
      flags.text("initial-advertise-peer-urls").empty()) {
    values["initial-advertise-peer-urls"] = fmt::format("{}", fmt::join(self.peer_urls, ","));
  }
  const std::string source = "the restore in " + member_.layout().member();
  for (const auto& [flag, value] : values) {
    if (Status set = flags.set(*etcd_entry::find_flag(flag), value, source); !set) return set;
  }
  return ok_status();
}

Status RestoredDirectory::convert(const zab::Membership& members, std::vector<std::string>& notices) const {
  if (!is_pending()) return ok_status();
  const std::string member = member_.layout().member();
  notices.push_back(fmt::format("this member starts from the snapshot in {}, at revision {}", member,
                                etcd::current_revision(*state_)));
  // An earlier start has failed between the conversion and the stamp.
  if (has_token(member) && !has_interrupted_seeding(member)) return ok_status();
  zab::Lineage lineage = zab::Lineage().followed_by({kRestoredEpoch, token_, Zxid{}}, 0,
                                                    members.members.size() > 1 ? members : zab::Membership());
  // No other voter has agreed to this history, so it must neither replace theirs nor be replaced.
  lineage.began_alone = true;
  if (Status made = make_private_directory(etcd_entry::entry_files(member).directory); !made) return made;
  return store::seed_directories(store::posix_env(), member_.target(), *state_, zab::encode_lineage(lineage));
}

}  // namespace paddock
