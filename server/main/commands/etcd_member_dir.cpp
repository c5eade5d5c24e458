#include "server/main/commands/etcd_member_dir.h"

#include <fmt/format.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <optional>
#include <sstream>
#include <string_view>

#include "protocol/config/text_file.h"
#include "server/config/atomic_file.h"
#include "server/etcd_entry/translate.h"
#include "server/main/commands/etcd_files.h"
#include "server/main/commands/etcd_restored.h"
#include "server/store/directory/directory_move.h"
#include "server/store/directory/epoch_file.h"

namespace paddock {
namespace {

using etcd_entry::MemberAction;
using etcd_entry::MemberStamp;
using MemberFile = etcd_entry::MemberFindings::File;

constexpr const char* kMemberDatabase = "member/snap/db";
constexpr const char* kMemberWal = "member/wal/0000000000000000-0000000000000000.wal";
constexpr const char* kStoreStamp = "paddock/MEMBER";
constexpr const char* kCreatedId = "etcd-entry/member-id";
// It holds the name paddock-N from before the first rename until the data has returned.
constexpr const char* kMoveNote = "etcd-entry/moving";
constexpr const char* kReturnedEntry = "paddock/etcd-entry.aside";
constexpr std::string_view kStampWord = "paddock-member";

bool is_present(const std::string& path) {
  std::error_code unknown;
  return std::filesystem::exists(path, unknown);
}

// Nothing if the file cannot be read. etcd's files can be large.
std::optional<std::string> first_bytes_of(const std::string& path) {
  std::string bytes(512, '\0');
  std::ifstream file(path, std::ios::binary);
  file.read(bytes.data(), static_cast<std::streamsize>(bytes.size()));
  if (!file.is_open() || file.bad()) return std::nullopt;
  bytes.resize(static_cast<size_t>(file.gcount()));
  return bytes;
}

std::string first_word_in(const std::string& path) {
  std::string word;
  std::istringstream(first_bytes_of(path).value_or("")) >> word;
  return word;
}

MemberStamp stamp_in(const std::string& path) {
  std::istringstream text(first_bytes_of(path).value_or(""));
  std::string word;
  MemberStamp stamp;
  const bool is_read = text >> word >> stamp.id >> stamp.serial && word == kStampWord;
  return is_read && stamp.serial >= 0 && stamp.serial < INT64_MAX - 2 ? stamp : MemberStamp{};
}

// bbolt would initialize an empty file, but rejects this text.
Status write_stamp(const std::string& path, const MemberStamp& stamp) {
  return config::write_atomically(
      path,
      fmt::format("{} {} {}\nThis file holds no keys, and is not a backup. The data is in the directory "
                  "`paddock` beside `member`.\nUse `etcdctl snapshot save` for a backup.\n",
                  kStampWord, stamp.id, stamp.serial));
}

// The records of a restore with one member, without the checksums that etcd requires.
std::string placeholder_wal() {
  const auto number = [](char tag, char value) { return std::string{static_cast<char>(tag << 3), value}; };
  const auto bytes = [](char tag, const std::string& value) {
    return std::string{static_cast<char>(tag << 3 | 2), static_cast<char>(value.size())} + value;
  };
  const auto frame = [&](char type, const std::string& data) {
    const std::string record = number(1, type) + bytes(3, data);
    return static_cast<char>(record.size()) + std::string(7, '\0') + record;
  };
  const std::string member = number(3, 1) + bytes(4, R"({"name":"paddock","peerURLs":[]})");
  const std::string metadata = frame(1, number(1, 1) + number(2, 1));
  const std::string entry = frame(2, number(1, 1) + number(2, 1) + number(3, 1) + bytes(4, member));
  const std::string snapshot = frame(5, number(1, 1));
  return metadata + entry + snapshot;
}

Status rename_if_there(const std::string& from, const std::string& to) {
  store::Env& env = store::posix_env();
  const auto exists = env.exists(from);
  if (!exists || !*exists) return exists ? ok_status() : exists.fault();
  Status done = store::move_entry(env, from, to);
  if (done) done = env.sync_directory(std::filesystem::path(to).parent_path());
  return done ? env.sync_directory(std::filesystem::path(from).parent_path()) : done;
}

Status remove_durably(const std::string& path) {
  if (!is_present(path)) return ok_status();
  const Status removed = store::posix_env().remove(path);
  return removed ? store::posix_env().sync_directory(std::filesystem::path(path).parent_path()) : removed;
}

}  // namespace

Result<EtcdMemberDir> EtcdMemberDir::open(const store::DataDirs& place, std::vector<std::string>& notices) {
  EtcdMemberDir member(place);
  Status done = member.inspect();
  if (const std::string name = first_word_in(member.path(kMoveNote)); done && !name.empty()) {
    done = member.move_store(name);
    notices.push_back("the previous data is kept in " + member.path(name));
  }
  if (done) done = member.finish_return();
  if (done) done = member.inspect();
  if (done && member.action_ == MemberAction::bring_back) {
    const auto kept = member.set_aside();
    if (!kept) return kept.fault();
    notices.push_back(fmt::format("{} has returned, so this member continues with the data from {}{}",
                                  member.path("member"), member.path(member.aside_name_),
                                  kept->empty() ? "" : "; its previous data is kept in " + *kept));
    done = rename_if_there(member.path(member.aside_name_), member.path("paddock"));
    if (done) done = member.finish_return();
    if (done) done = member.inspect();
  }
  if (!done) return done.fault();
  if (member.action_ == MemberAction::refuse_incomplete) {
    return make_fault(
        "{} is incomplete. Delete all of it to empty this member, or replace it with the output of `{}`. {}",
        member.path("member"), etcd_restore_command(), member.how_to_continue());
  }
  if (member.action_ == MemberAction::refuse_copy) {
    return make_fault(
        "{} was copied without its data, which Paddock keeps beside it. Copy the whole data directory, or "
        "restore a snapshot. {}",
        member.path("member"), member.how_to_continue());
  }
  return member;
}

std::string EtcdMemberDir::how_to_continue() const {
  return fmt::format("To continue with Paddock's data in {}, if any, move {} away and delete {}",
                     path("paddock"), path("member"), path(kCreatedId));
}

Status EtcdMemberDir::inspect() {
  // An unreadable file must not count as removed.
  for (const std::string& name : {place_.data_dir, place_.log_dir, path("member"), path("member/snap"),
                                  path("member/wal"), path(kMemberDatabase)}) {
    std::error_code unknown;
    const int mode = std::filesystem::is_directory(name, unknown) ? R_OK | X_OK : R_OK;
    if (access(name.c_str(), mode) == 0 || errno == ENOENT) continue;
    return make_fault("{} cannot be opened: {}", name, std::strerror(errno));
  }
  found_ = {};
  found_.member = stamp_in(path(kMemberDatabase));
  if (is_present(path(kMemberDatabase))) found_.database = has_stamp() ? MemberFile::ours : MemberFile::etcds;
  if (has_wal_file(path("member/wal")))
    found_.wal = first_bytes_of(path(kMemberWal)) == placeholder_wal() ? MemberFile::ours : MemberFile::etcds;
  found_.store = stamp_in(path(kStoreStamp));
  found_.created_id = first_word_in(path(kCreatedId));
  const auto epoch = store::noted_epoch(store::posix_env(), path("paddock"));
  found_.has_data = !epoch || *epoch != 0;
  const auto config = config::read_text(path("etcd-entry/zoo.cfg"));
  found_.follows_earlier_release = config && config->find(etcd_entry::kMemberRuleLine) == std::string::npos;

  std::error_code absent;
  for (const auto& entry : std::filesystem::directory_iterator(place_.data_dir, absent)) {
    const std::string name = entry.path().filename();
    if (!has_stamp() || !name.starts_with("paddock-") || !is_present(entry.path() / "etcd-entry.aside"))
      continue;
    const MemberStamp stamp = stamp_in(entry.path() / "MEMBER");
    if (stamp.id != found_.member.id || stamp.serial < found_.aside.serial) continue;
    found_.aside = stamp;
    aside_name_ = name;
  }
  action_ = etcd_entry::member_action(found_);
  return ok_status();
}

bool EtcdMemberDir::keeps_store() const {
  if (found_.created_id.empty() || found_.follows_earlier_release) return true;
  return action_ != MemberAction::empty && found_.created_id == found_.store.id;
}

// --- Moving the data

std::string EtcdMemberDir::unused_name() const {
  for (int number = 1;; ++number) {
    std::string name = fmt::format("paddock-{}", number);
    if (!is_present(path(name)) && !is_present(fmt::format("{}/{}", place_.log_dir, name))) return name;
  }
}

Status EtcdMemberDir::move_store(const std::string& name) const {
  // A --wal-dir may have returned together with `member`.
  const std::string log = place_.log_dir + "/paddock";
  const bool has_returned = has_stamp() && stamp_in(log + "/MEMBER").id == found_.member.id;
  Status done = has_returned ? ok_status() : rename_if_there(log, place_.log_dir + "/" + name);
  if (done) done = rename_if_there(path("paddock"), path(name));
  return done ? move_configuration(name) : done;
}

Status EtcdMemberDir::move_configuration(const std::string& name) const {
  Status done = make_private_directory(path(name));
  if (done) done = remove_durably(path("initialize"));
  if (done) done = rename_if_there(path("myid"), path(name + "/myid"));
  return done ? rename_if_there(path("etcd-entry"), path(name + "/etcd-entry.aside")) : done;
}

Result<std::string> EtcdMemberDir::set_aside() const {
  if (!is_present(path("paddock")) && !is_present(place_.log_dir + "/paddock") &&
      !is_present(path("etcd-entry/zoo.cfg"))) {
    std::error_code absent;
    std::filesystem::remove_all(path("etcd-entry"), absent);  // it holds only notes
    return std::string();
  }
  const std::string name = unused_name();
  Status done = make_private_directory(path("etcd-entry"));
  if (done) done = config::write_atomically(path(kMoveNote), name + "\n");
  if (done) done = move_store(name);
  if (!done) return done.fault();
  return path(name);
}

// The data has been renamed to `paddock`, here or by `paddock histories back`. In both cases it now belongs
// to the `member` that is in place.
Status EtcdMemberDir::finish_return() const {
  const std::string entry = path(kReturnedEntry);
  if (!is_present(entry)) return ok_status();
  Status done = ok_status();
  const std::string name = first_word_in(entry + "/moving");
  if (!name.empty() && !is_present(place_.log_dir + "/paddock"))
    done = rename_if_there(place_.log_dir + "/" + name, place_.log_dir + "/paddock");
  if (done) done = remove_durably(entry + "/moving");
  if (done && is_present(path("etcd-entry"))) done = move_configuration(unused_name());
  if (done) done = rename_if_there(path("paddock/myid"), path("myid"));
  if (done) done = remove_durably(entry + "/member-id");
  if (done && has_stamp()) done = write_stamp(path(kStoreStamp), found_.member);
  if (done && has_stamp()) done = config::write_atomically(entry + "/member-id", found_.member.id + "\n");
  return done ? rename_if_there(entry, path("etcd-entry")) : done;
}

Status EtcdMemberDir::apply_removal(std::vector<std::string>& notices) const {
  if (action_ == MemberAction::forget_cluster) return move_configuration(unused_name());
  // It was removed under an earlier release, and stays irrelevant if this start fails.
  if (action_ == MemberAction::keep && !has_stamp()) return remove_durably(path(kCreatedId));
  if (action_ != MemberAction::empty) return ok_status();
  const auto kept = set_aside();
  if (!kept) return kept.fault();
  if (kept->empty()) return ok_status();
  notices.push_back(fmt::format(
      "{} was removed, so this member starts empty; its previous data is kept in {}", path("member"), *kept));
  return ok_status();
}

// --- Writing `member`

// The database keeps its first name until the stamp replaces it, so that a crash leaves a complete restore.
Status EtcdMemberDir::keep_restored_database() const {
  namespace fs = std::filesystem;
  const std::string database = path(kMemberDatabase);
  const std::string first = fmt::format("{}/{}", path("member/snap"), kRestoredDatabase);
  std::string kept = first;
  std::error_code error;
  for (int number = 2; is_present(kept); ++number) {
    if (fs::equivalent(database, kept, error)) return ok_status();
    kept = fmt::format("{}.{}", first, number);
  }
  fs::create_hard_link(database, kept, error);
  if (error) fs::copy_file(database, kept, error);
  return error ? make_fault("cannot copy {} to {}: {}", database, kept, error.message()) : ok_status();
}

Status EtcdMemberDir::stamp() {
  store::Env& env = store::posix_env();
  const bool is_restored = found_.database == MemberFile::etcds;
  MemberStamp& stamp = found_.member;
  if (!has_stamp()) stamp.id = fmt::format("{:016x}", recovery::system_context().token);
  // At each step the store has the id of `member`, and no higher serial number.
  Status done = ok_status();
  for (const std::string& file : {path(kStoreStamp), fmt::format("{}/{}", place_.log_dir, kStoreStamp)}) {
    if (done && stamp_in(file).id != stamp.id) done = write_stamp(file, stamp);
  }
  for (const char* directory : {"member", "member/snap", "member/wal"}) {
    if (done) done = make_private_directory(path(directory));
  }
  if (done && is_restored) done = keep_restored_database();
  ++stamp.serial;
  if (done) done = write_stamp(path(kMemberDatabase), stamp);
  found_.database = MemberFile::ours;
  if (done && !has_wal_file(path("member/wal")))
    done = config::write_atomically(path(kMemberWal), placeholder_wal());
  if (done) done = record_as_converted(place_.data_dir, "member-" + stamp.id);
  if (done) done = write_stamp(path(kStoreStamp), stamp);
  database_file_ = file_identity(path(kMemberDatabase));
  if (!done || first_word_in(path(kCreatedId)) == stamp.id) return done;
  done = env.sync_directory(path("member"));
  if (done) done = env.sync_directory(place_.data_dir);
  return done ? config::write_atomically(path(kCreatedId), stamp.id + "\n") : done;
}

Status EtcdMemberDir::stamp_at_stop() {
  const bool is_untouched = file_identity(path(kMemberDatabase)) == database_file_ &&
                            stamp_in(path(kMemberDatabase)).id == found_.member.id &&
                            has_wal_file(path("member/wal")) && is_present(path(kStoreStamp));
  return is_untouched ? stamp() : ok_status();
}

}  // namespace paddock
