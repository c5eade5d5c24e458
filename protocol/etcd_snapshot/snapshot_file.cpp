#include "protocol/etcd_snapshot/snapshot_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <unordered_map>
#include <unordered_set>

#include "protocol/etcd_snapshot/records.h"

namespace paddock::etcd_snapshot {
namespace {

bool is_key_change(const Record& record) {
  return record.kind == Record::put || record.kind == Record::deletion;
}

std::string placeholder_of(std::string_view key) {
  return encode(StoredVersion{key, {}, 1, 1, 1, 0});
}

int64_t modification_ns(const struct stat& status) {
  return int64_t{status.st_mtim.tv_sec} * 1'000'000'000 + status.st_mtim.tv_nsec;
}

}  // namespace

Result<std::unique_ptr<SnapshotFile>> SnapshotFile::open(const std::string& path, Checksum checksum,
                                                         bool (*is_cancelled)(),
                                                         std::function<void()> on_record) {
  // O_NONBLOCK: opening a named pipe would wait for a writer.
  const int descriptor = ::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK);
  if (descriptor < 0) return make_fault("Cannot open {}: {}", path, std::strerror(errno));
  std::unique_ptr<SnapshotFile> file(new SnapshotFile(path, descriptor));
  file->is_cancelled_ = is_cancelled;
  file->on_record_ = std::move(on_record);
  if (const Status verified = file->verify(checksum); !verified) return file->unusable(verified.fault());
  file->on_record_ = nullptr;
  return file;
}

SnapshotFile::~SnapshotFile() {
  ::close(descriptor_);
}

Status SnapshotFile::scan(const RecordVisitor& visit) const {
  bool has_placeholders = false;
  const auto scanned = scan_kept([&](const Record& record) {
    if (!is_key_change(record)) return visit(record);
    if (!std::exchange(has_placeholders, true)) {
      if (Status visited = visit_placeholders(visit); !visited) return visited;
    }
    return visit(record);
  });
  if (const Status same = expect_unmodified(); !same) return unusable(same.fault());
  return scanned ? ok_status() : unusable(scanned.fault());
}

// etcd's compaction keeps the deletions of its revision for watchers, but not the versions that they ended. A
// deletion in Paddock has events only for keys that exist. They are therefore created at revision 1, at which
// etcd has no changes, and which is compacted.
Status SnapshotFile::visit_placeholders(const RecordVisitor& visit) const {
  int64_t sub = 0;
  for (const std::string& key : deleted_keys_) {
    const std::string bytes = placeholder_of(key);
    if (Status visited = visit({Record::put, 1, sub++, bytes}); !visited) return visited;
  }
  return ok_status();
}

Status SnapshotFile::verify(Checksum checksum) {
  struct stat status {};
  if (::fstat(descriptor_, &status) != 0) return Fault{std::strerror(errno)};
  if (S_ISDIR(status.st_mode))
    return make_fault("it is a directory; give the file that `etcdctl snapshot save` wrote");
  if (!S_ISREG(status.st_mode))
    return make_fault("it is not a regular file; a snapshot is read twice, so save it to a file first");
  modified_ns_ = modification_ns(status);
  const auto size = verify_snapshot(reader(), static_cast<uint64_t>(status.st_size), checksum);
  if (!size) return size.fault();
  database_size_ = *size;
  Status summarized = summarize();
  if (summarized && summary_.cutoff > 0) summarized = find_survivors();
  summary_.has_checksum = database_size_ < static_cast<uint64_t>(status.st_size);
  const Status same = expect_unmodified();
  return same ? summarized : same;
}

Status SnapshotFile::summarize() {
  std::unordered_set<std::string> keys;
  summary_ = {};
  deleted_keys_.clear();
  int64_t deleted_at = 0;
  bool uses_first_revision = false;
  const auto info = scan_kept([&](const Record& record) {
    std::string_view key;
    if (is_key_change(record)) {
      if (record.sub >= kMaxImportedChanges) summary_.cutoff = record.revision;
      key = decode_version(record.bytes.view())->key;
      ++summary_.changes;
      uses_first_revision = uses_first_revision || record.revision == 1;
    }
    if (record.kind == Record::put) keys.emplace(key);
    if (record.kind == Record::deletion && keys.erase(std::string(key)) == 0) {
      if (std::exchange(deleted_at, record.revision) != record.revision) deleted_keys_.clear();
      deleted_keys_.emplace_back(key);
    }
    if (record.kind == Record::lease) ++summary_.leases;
    if (record.kind == Record::user) ++summary_.users;
    if (record.kind == Record::role) ++summary_.roles;
    if (const auto bytes = static_cast<int64_t>(record.bytes.size()); bytes > summary_.largest_bytes) {
      summary_.largest_bytes = bytes;
      summary_.largest_key = key;
    }
    if (on_record_) on_record_();
    return ok_status();
  });
  if (!info) return info.fault();
  summary_.info = *info;
  if (deleted_at != info->manifest.compacted || uses_first_revision) deleted_keys_.clear();
  for (const std::string& key : deleted_keys_) {
    ++summary_.info.manifest.records;
    summary_.info.manifest.bytes += static_cast<int64_t>(placeholder_of(key).size());
  }
  summary_.keys = static_cast<int64_t>(keys.size());
  return ok_status();
}

Status SnapshotFile::find_survivors() {
  const int64_t cutoff = summary_.cutoff;
  std::unordered_map<std::string, std::pair<int64_t, int64_t>> live;
  const auto scanned = scan_snapshot(reader(), database_size_, [&](const Record& record) {
    if (!is_key_change(record) || record.revision > cutoff) return ok_status();
    const std::string key(decode_version(record.bytes.view())->key);
    live[key] = {record.revision, record.sub};
    if (record.kind == Record::deletion) live.erase(key);
    return ok_status();
  });
  if (!scanned) return scanned.fault();
  for (const auto& [key, position] : live) survivors_.insert(position);
  cutoff_ = cutoff;
  if (Status summarized = summarize(); !summarized) return summarized;
  if (summary_.cutoff > 0) {
    return make_fault("its revision {} writes more than {} keys, which Paddock cannot store", summary_.cutoff,
                      kMaxImportedChanges);
  }
  summary_.cutoff = cutoff;
  return ok_status();
}

Result<SnapshotInfo> SnapshotFile::scan_kept(const RecordVisitor& visit) const {
  Manifest kept;
  int64_t revision = 0;
  int64_t next_sub = 0;
  auto info = scan_snapshot(reader(), database_size_, [&](Record record) {
    if (is_key_change(record)) {
      if (record.revision <= cutoff_ && !survivors_.contains({record.revision, record.sub}))
        return ok_status();
      if (std::exchange(revision, record.revision) != record.revision) next_sub = 0;
      record.sub = next_sub++;
    }
    ++kept.records;
    kept.bytes += static_cast<int64_t>(record.bytes.size());
    return visit(record);
  });
  if (!info || cutoff_ == 0) return info;
  // A watcher may start at the compaction revision, and the events of the cutoff itself are incomplete.
  Manifest& manifest = info->manifest;
  manifest.compacted = std::max(manifest.compacted, cutoff_ + 1);
  manifest.revision = std::max(manifest.revision, manifest.compacted);
  manifest.records = kept.records;
  manifest.bytes = kept.bytes;
  return info;
}

Result<std::string> SnapshotFile::read(uint64_t offset, size_t size) const {
  if (is_cancelled_ != nullptr && is_cancelled_()) return make_fault("reading was interrupted");
  std::string bytes(size, '\0');
  for (size_t done = 0; done < size;) {
    const ssize_t count =
        ::pread(descriptor_, bytes.data() + done, size - done, static_cast<off_t>(offset + done));
    if (count < 0 && errno == EINTR) continue;
    if (count < 0)
      return make_fault("it cannot be read at offset {}: {}", offset + done, std::strerror(errno));
    if (count == 0) return make_fault("it was truncated while it was being read");
    done += static_cast<size_t>(count);
  }
  return bytes;
}

ReadAt SnapshotFile::reader() const {
  return [this](uint64_t offset, size_t size) { return read(offset, size); };
}

Status SnapshotFile::expect_unmodified() const {
  struct stat status {};
  if (::fstat(descriptor_, &status) == 0 && modification_ns(status) == modified_ns_) return ok_status();
  return make_fault("it was modified while it was being read");
}

Fault SnapshotFile::unusable(const Fault& cause) const {
  return make_fault("Cannot import {}: {}", path_, cause.message);
}

}  // namespace paddock::etcd_snapshot
