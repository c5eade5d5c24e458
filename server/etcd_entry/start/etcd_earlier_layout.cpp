#include "server/etcd_entry/start/etcd_earlier_layout.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <sstream>
#include <tuple>

#include "protocol/config/durable_files.h"
#include "protocol/config/owned_files.h"
#include "protocol/config/text_file.h"
#include "server/etcd_entry/start/etcd_files.h"
#include "server/etcd_entry/start/etcd_quarantine.h"
#include "server/etcd_entry/start/etcd_stamps.h"
#include "server/store/directory/directory_lock.h"
#include "server/store/directory/place_file.h"
#include "server/system/image.h"
#include "server/system/start_patience.h"

namespace paddock {
namespace {

namespace fs = std::filesystem;
using etcd_entry::entry_files;
using etcd_entry::MemberAction;
using etcd_entry::MemberFile;
using etcd_entry::MemberLayout;
using etcd_entry::MemberStamp;

// Release 0.3.0 writes it into each translation, and a release that ignores `member` drops it.
constexpr const char* kMemberRuleLine = "# The removal of ../member empties this member.\n";
// An unfinished copy, or an original whose copy is complete.
constexpr const char* kScrapName = "/.paddock-scrap";

// --- The earlier rule

bool has_earlier_files(const MemberLayout& layout) {
  return is_present(layout.earlier_store()) || is_present(entry_files(layout.data_dir).directory);
}

// `aside` receives the path of the quarantine that belongs to `member`.
etcd_entry::EarlierFindings inspect_earlier(const MemberLayout& layout,
                                            const etcd_entry::MemberFindings& files, std::string& aside) {
  const etcd_entry::EntryFiles entry = entry_files(layout.data_dir);
  etcd_entry::EarlierFindings found{files.database, files.wal, stamp_in(layout.database())};
  found.store = stamp_of_store(layout.earlier_store());
  found.created_id = first_word_in(entry.member_id());
  found.has_data = has_joined_cluster(layout.data_dir);
  const auto config = config::read_text(entry.config());
  found.follows_earlier_release = config && config->find(kMemberRuleLine) == std::string::npos;
  for (const std::string& quarantine : quarantines_in(layout.data_dir)) {
    const MemberStamp stamp = stamp_of_store(quarantine);
    if (stamp.id.empty() || stamp.id != found.member.id || stamp.serial < found.aside.serial) continue;
    if (!is_present(fmt::format("{}/{}", quarantine, etcd_entry::kQuarantinedEntryName))) continue;
    found.aside = stamp;
    aside = quarantine;
  }
  return found;
}

// Tools such as rsync replace a file in place, but only a restore replaces its directory.
struct RestoreRecord {
  explicit RestoreRecord(const MemberLayout& layout) {
    const etcd_entry::EntryFiles entry = entry_files(layout.data_dir);
    std::string snap_identity, modified, entry_identity;
    std::istringstream(first_bytes_of(entry.restore_record())) >> snap_identity >> modified >>
        entry_identity >> content;
    std::error_code unknown;
    has_same_snap = snap_identity == file_identity(layout.snap());
    has_same_time =
        modified ==
        std::to_string(fs::last_write_time(layout.database(), unknown).time_since_epoch().count());
    is_original = entry_identity == file_identity(entry.directory);
  }

  std::string content;  // empty: there is no record
  bool has_same_snap = false;
  bool has_same_time = false;
  bool is_original = false;  // the data directory has not been copied since
};

// --- The move

// The entries that a server keeps in `directory`. The store is the last.
std::vector<std::string> server_entries(const std::string& directory) {
  std::vector<std::string> names = names_in_directory(directory);
  std::erase_if(names, [](const std::string& name) {
    return name != etcd_entry::kMyIdName && !name.starts_with(store::kJavaName) &&
           !name.starts_with("zookeeper_audit.log");
  });
  for (const std::string_view name : {std::string_view(etcd_entry::kEntryName), store::kStoreName}) {
    if (is_present(fmt::format("{}/{}", directory, name))) names.emplace_back(name);
  }
  return names;
}

Status expect_movable(const std::string& from, const std::string& to) {
  const std::string store = store_path(from);
  std::error_code error;
  const bool is_link = fs::is_symlink(store, error);
  const bool is_fixed = is_link ? fs::read_symlink(store, error).is_relative()
                                : MountTable().holding(store).point == fs::canonical(store, error).string();
  if (is_fixed) {
    return make_fault("{} is a {}, and cannot be moved. {} it at {} instead, and try again", store,
                      is_link ? "relative symbolic link" : "mount point", is_link ? "Link" : "Mount",
                      store_path(to));
  }
  for (const std::string& directory : {from, to}) {
    if (access(directory.c_str(), W_OK) == 0 || errno == ENOENT) continue;
    return make_fault("the data cannot be moved from {} to {}, because user {} cannot write in {}: {}", from,
                      to, geteuid(), directory, std::strerror(errno));
  }
  return ok_status();
}

// Keeps owners, permissions and times, where this user may set them.
Status copy_tree(const std::string& from, const std::string& to) {
  store::Env& env = store::posix_env();
  struct stat about {};
  std::error_code error;
  if (lstat(from.c_str(), &about) != 0) return make_fault("{}: {}", from, std::strerror(errno));
  if (S_ISLNK(about.st_mode)) {
    if (owned_files::symlink(fs::read_symlink(from, error), to) == 0) return ok_status();
    return make_fault("cannot create {}: {}", to, owned_files::error_text(errno));
  }
  Status done = S_ISDIR(about.st_mode) ? env.make_directories(to) : copy_content(from, to);
  if (done && S_ISDIR(about.st_mode)) {
    const auto names = env.list(from);
    if (!names) return names.fault();
    for (const std::string& name : *names) {
      if (done) done = copy_tree(fmt::format("{}/{}", from, name), fmt::format("{}/{}", to, name));
    }
    if (done) done = env.sync_directory(to);
  }
  if (const int copy = owned_files::open(to, O_RDONLY | O_CLOEXEC); copy >= 0) {
    if (about.st_uid != 0) std::ignore = fchown(copy, about.st_uid, about.st_gid);
    fchmod(copy, about.st_mode & ALLPERMS);
    futimens(copy, std::array{about.st_atim, about.st_mtim}.data());
    close(copy);
  }
  return done;
}

void remove_scrap(const MemberLayout& layout) {
  for (const std::string& directory : {layout.data_dir, layout.member()})
    owned_files::remove_tree(directory + kScrapName);
}

// rename(2) crosses neither a mount nor a subvolume.
bool is_one_file_system(const std::string& one, const std::string& other) {
  struct stat first {};
  struct stat second {};
  const MountTable mounts;
  return stat(one.c_str(), &first) == 0 && stat(other.c_str(), &second) == 0 &&
         first.st_dev == second.st_dev && mounts.holding(one).point == mounts.holding(other).point;
}

// `member` may be a volume, or a link to another disk.
Status move_server_entry(const MemberLayout& layout, const std::string& name) {
  const std::string& from = layout.data_dir;
  const std::string to = layout.member();
  const std::string source = from + "/" + name;
  const std::string target = to + "/" + name;
  if (is_one_file_system(from, to)) return rename_if_there(source, target);
  const std::string copy = to + kScrapName;
  Status done = copy_tree(source, copy);
  // The original goes away, so the member must not lose its vote as it would on a copy.
  if (done && name == store::kStoreName) {
    const auto is_copy = store::is_copy(store::posix_env(), source);
    if (is_copy && !*is_copy) done = store::note_place(store::posix_env(), copy);
  }
  if (done) done = rename_if_there(copy, target);
  if (done) done = rename_if_there(source, from + kScrapName);
  remove_scrap(layout);
  return done;
}

Status quarantine_duplicates(const MemberLayout& layout, std::vector<std::string>& notices) {
  std::vector<std::string> names = server_entries(layout.data_dir);
  std::ranges::reverse(names);
  const std::string kept = layout.data_dir + "/" + unused_quarantine_name(layout, "");
  for (const std::string& name : names) {
    const std::string outer = fmt::format("{}/{}", layout.data_dir, name);
    if (!is_present(fmt::format("{}/{}", layout.member(), name)) || rmdir(outer.c_str()) == 0) continue;
    Status done = ok_status();
    if (name == store::kStoreName) {
      done = rename_if_there(outer, kept);
    } else if (name == etcd_entry::kMyIdName && !is_present(kept)) {
      done = remove_durably(outer);  // the image writes one for any command
    } else {
      done = make_private_directory(kept);
      const std::string kept_name = name == etcd_entry::kEntryName ? etcd_entry::kQuarantinedEntryName : name;
      if (done) done = rename_if_there(outer, fmt::format("{}/{}", kept, kept_name));
    }
    if (!done) return done;
  }
  if (is_present(kept))
    notices.push_back(
        fmt::format("the data in {} applies; other files beside it are kept in {}", layout.member(), kept));
  return ok_status();
}

// The lock moves with the store, and excludes servers of every release.
Result<store::StoreLocks> lock_store_in(const std::string& directory) {
  if (!list_store(directory).has_data()) return store::StoreLocks();
  return store::lock_existing(store::posix_env(), store::DataDirs{directory}.store(), {kStartPatience, {}});
}

}  // namespace

Result<bool> find_earlier_layout(const MemberLayout& layout, std::vector<std::string>& notices) {
  const auto found = inspect_member(layout);
  if (!found) return found.fault();
  remove_scrap(layout);
  const std::string id = stamp_in(layout.database()).id;
  if (!has_earlier_files(layout) && (id.empty() || id == kLayoutId)) return false;
  // An operator has followed the advice of expect_movable().
  const bool is_moved_by_hand =
      found->has_store && !list_store(layout.data_dir).has_data() &&
      (found->database == MemberFile::missing || (!id.empty() && id == stamp_of_store(layout.store()).id));
  if (id != kLayoutId && !is_moved_by_hand) return true;
  Status done = expect_movable(layout.data_dir, layout.member());
  if (done) done = stamp_member(layout);
  if (done) done = move_into_member(layout, notices);
  if (!done) return done.fault();
  return false;
}

Result<EarlierOutcome> apply_earlier_rule(const MemberLayout& layout, const std::string& log_dir,
                                          std::vector<std::string>& notices) {
  const store::DataDirs place{layout.data_dir, log_dir};
  const auto files = inspect_member(layout);
  if (!files) return files.fault();
  Status done = expect_readable(layout.earlier_store());
  if (done) done = expect_readable(entry_files(layout.data_dir).directory);
  if (done) done = expect_movable(layout.data_dir, layout.member());
  if (done) done = finish_quarantine(layout, place, notices);
  if (!done) return done.fault();
  std::string aside;
  etcd_entry::EarlierFindings found = inspect_earlier(layout, *files, aside);
  if (etcd_entry::earlier_member_action(found) == MemberAction::bring_back) {
    const auto kept = quarantine_member(layout, place);
    if (!kept) return kept.fault();
    notices.push_back(fmt::format("{} has returned, so this member continues with the data from {}{}",
                                  layout.member(), aside,
                                  kept->empty() ? "" : "; its previous data is kept in " + *kept));
    // The log of a later `member` would keep the returning one out.
    if (!log_dir.empty() && stamp_of_store(store_path(log_dir)).id != found.member.id) {
      done = rename_if_there(store_path(log_dir), log_dir + "/" + unused_quarantine_name(layout, log_dir));
    }
    if (done) done = rename_if_there(aside, layout.earlier_store());
    if (done) done = finish_quarantine(layout, place, notices);
    if (!done) return done.fault();
    found = inspect_earlier(layout, *files, aside);
  }
  const MemberAction action = etcd_entry::earlier_member_action(found);
  return EarlierOutcome{action, found.created_id.empty() || found.follows_earlier_release ||
                                    (action != MemberAction::empty && found.created_id == found.store.id)};
}

bool is_untouched_restore(const MemberLayout& layout) {
  const RestoreRecord record(layout);
  return !record.content.empty() && record.has_same_snap && record.has_same_time && record.is_original;
}

std::optional<bool> is_recorded_restore(const MemberLayout& layout, const std::string& content) {
  const RestoreRecord record(layout);
  if (record.content.empty()) return std::nullopt;
  return record.content == content && (record.has_same_snap || !record.is_original);
}

Status move_into_member(const MemberLayout& layout, std::vector<std::string>& notices) {
  const auto lock = lock_store_in(layout.data_dir);
  if (!lock) return lock.fault();
  const etcd_entry::EntryFiles entry = entry_files(layout.data_dir);
  Status done = make_private_directory(layout.member());
  for (const std::string& file :
       {entry.member_id(), entry.restore_record(), store::kInitializeFile.in(layout.data_dir)}) {
    if (done) done = remove_durably(file);
  }
  if (done) done = quarantine_duplicates(layout, notices);
  const bool has_store = is_present(layout.earlier_store());
  for (const std::string& name : server_entries(layout.data_dir)) {
    if (done) done = move_server_entry(layout, name);
  }
  if (!done) {
    return reword_fault(done.fault(), "the data cannot be moved into {}: {}. The next start continues",
                        layout.member(), done.fault().message);
  }
  if (has_store) {
    notices.push_back(fmt::format("the data has moved into {}, and deleting that directory now deletes it",
                                  layout.member()));
  }
  return done;
}

}  // namespace paddock
