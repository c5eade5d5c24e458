#include "server/etcd_entry/start/etcd_stamps.h"

#include <fmt/format.h>

#include <filesystem>
#include <iterator>
#include <set>
#include <sstream>
#include <string_view>

#include "protocol/config/durable_files.h"
#include "server/etcd_entry/start/etcd_files.h"
#include "server/recovery/context.h"

namespace paddock {
namespace {

using etcd_entry::MemberFile;
using etcd_entry::MemberLayout;
using etcd_entry::MemberStamp;

constexpr std::string_view kStampWord = "paddock-member";
constexpr const char* kLogsWord = "logs";
constexpr const char* kUnstamped = "-";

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

// The database keeps its first name until the stamp replaces it, so that a crash leaves a complete restore.
Status keep_restored_database(const MemberLayout& layout) {
  namespace fs = std::filesystem;
  const std::string database = layout.database();
  std::string kept = layout.restored_database();
  std::error_code error;
  for (int number = 2; is_present(kept); ++number) {
    if (fs::equivalent(database, kept, error)) return ok_status();
    kept = fmt::format("{}.{}", layout.restored_database(), number);
  }
  return store::posix_env().link(database, kept) ? ok_status() : copy_content(database, kept);
}

std::string stamp_file(const std::string& store) {
  return store::kMemberStampFile.in(store);
}

std::string id_of_log(const std::string& log) {
  const std::string id = stamp_of_store(log).id;
  return id.empty() ? kUnstamped : id;
}

// The ids that the store's log may have. Empty if this release has not stamped the store.
std::set<std::string> listed_logs(const std::string& store) {
  std::istringstream text(first_bytes_of(stamp_file(store)));
  std::string word;
  if (!std::getline(text, word) || !(text >> word) || word != kLogsWord) return {};
  return {std::istream_iterator<std::string>(text), {}};
}

std::string directory_line(const std::string& directory) {
  return fmt::format("directory {}\n", file_identity(directory));
}

}  // namespace

MemberStamp stamp_in(const std::string& path) {
  std::istringstream text(first_bytes_of(path));
  std::string word;
  MemberStamp stamp;
  const bool is_read = text >> word >> stamp.id >> stamp.serial && word == kStampWord;
  return is_read && stamp.serial >= 0 && stamp.serial < INT64_MAX - 2 ? stamp : MemberStamp{};
}

MemberStamp stamp_of_store(const std::string& store) {
  return stamp_in(stamp_file(store));
}

std::string stamp_line(const MemberStamp& stamp) {
  return fmt::format("{} {} {}", kStampWord, stamp.id, stamp.serial);
}

std::vector<std::string> wal_files_in(const std::string& directory) {
  std::vector<std::string> files;
  for (const std::string& name : names_in_directory(directory)) {
    if (name.ends_with(etcd_entry::kEtcdWalExtension)) files.push_back(fmt::format("{}/{}", directory, name));
  }
  return files;
}

Result<etcd_entry::MemberFindings> inspect_member(const MemberLayout& layout) {
  const std::string store = layout.store();
  const etcd_entry::EntryFiles entry = etcd_entry::entry_files(layout.member());
  for (const std::string& path : {layout.data_dir, layout.member(), layout.snap(), layout.wal(),
                                  layout.database(), entry.directory, store, stamp_file(store)}) {
    if (Status readable = expect_readable(path); !readable) return readable.fault();
  }
  const std::string id = stamp_in(layout.database()).id;
  if (id.starts_with("layout-") && id != kLayoutId) {
    return make_fault("{} has {}, and this release reads up to {}. Follow the later release's rollback steps",
                      layout.member(), id, kLayoutId);
  }
  etcd_entry::MemberFindings found;
  if (is_present(layout.database())) found.database = id.empty() ? MemberFile::etcds : MemberFile::ours;
  if (!wal_files_in(layout.wal()).empty())
    found.wal =
        first_bytes_of(layout.first_wal()) == placeholder_wal() ? MemberFile::ours : MemberFile::etcds;
  found.has_store = is_present(store);
  found.has_run = is_present(stamp_file(store)) && is_present(entry.config());
  return found;
}

Status stamp_member(const MemberLayout& layout) {
  const std::string id = stamp_in(layout.database()).id;
  Status done = make_private_directory(layout.snap());
  if (done) done = make_private_directory(layout.wal());
  if (done && id.empty() && is_present(layout.database())) done = keep_restored_database(layout);
  // bbolt would initialize an empty file, but rejects this text.
  constexpr const char* kExplanation =
      "\nThis file holds no keys, and is not a backup. Use `etcdctl snapshot save` for that.\n";
  if (done && id != kLayoutId)
    done = durable_files::replace(layout.database(), stamp_line({kLayoutId}) + kExplanation);
  if (!done || !wal_files_in(layout.wal()).empty()) return done;
  return durable_files::replace(layout.first_wal(), placeholder_wal());
}

Status stamp_store(const MemberLayout& layout, const store::DataDirs& place) {
  const std::string store = place.store().data;
  const std::string id = fmt::format("{:016x}", recovery::system_context().token);
  const auto write = [&](const std::string& directory, const std::string& rest) {
    return durable_files::replace(stamp_file(directory),
                                  fmt::format("{}\n{} {} {}\n", stamp_line({id}), kLogsWord, id, rest));
  };
  // A log that the operator later moves to a --wal-dir has no stamp.
  if (!place.has_log_dir())
    return listed_logs(store).contains(kUnstamped) ? ok_status() : write(store, kUnstamped);
  const std::string log = place.store().log;
  Status done = write(store, id_of_log(log));
  if (done) done = write(log, "\n" + directory_line(layout.data_dir) + directory_line(layout.member()));
  return done ? write(store, "") : done;
}

bool is_pair(const store::DataDirs& place) {
  const std::string store = place.store().data;
  const std::string id = id_of_log(place.store().log);
  const std::set<std::string> listed = listed_logs(store);
  if (!listed.empty()) return listed.contains(id);
  return is_present(store) && (id == kUnstamped || id == stamp_of_store(store).id);
}

bool has_foreign_log(const store::DataDirs& place) {
  return place.has_log_dir() && !is_pair(place) && list_store(place.log_dir).has_data();
}

bool lacks_data_disk(const MemberLayout& layout, const store::DataDirs& place) {
  if (!place.has_log_dir()) return false;
  const auto survey = store::survey_store(store::posix_env(), place, place.store());
  if (!survey || survey->data.has_data() || !survey->log.has_data()) return false;
  // After a crash, the end record may not yet show that the log was used.
  if (!survey->has_orphaned_log && !survey->log.has(store::kMemberStampFile)) return false;
  // A removal leaves the directory above in place. Any other directory may be a mount point.
  const std::string above = is_present(layout.member()) ? layout.member() : layout.data_dir;
  return is_present(place.store().data) || !is_present(above) ||
         first_bytes_of(stamp_file(place.store().log)).find(directory_line(above)) == std::string::npos;
}

// The ids of release 0.3.0 are not unique to one log, and prove nothing here.
std::string returning_log(const store::DataDirs& place) {
  if (!place.has_log_dir() || (is_pair(place) && is_present(place.store().log))) return "";
  const std::set<std::string> listed = listed_logs(place.store().data);
  for (const std::string& log : quarantines_in(place.log_dir)) {
    if (listed.contains(stamp_of_store(log).id)) return log;
  }
  return "";
}

}  // namespace paddock
