#include "protocol/etcd_snapshot/snapshot_reader.h"

#include <algorithm>
#include <array>
#include <optional>
#include <string_view>
#include <utility>

#include "protocol/base/hash.h"
#include "protocol/etcd_snapshot/records.h"

namespace paddock::etcd_snapshot {
namespace {

constexpr uint64_t kSha256Bytes = 32;
constexpr uint64_t kSectorBytes = 512;  // every database is a multiple of it

Fault wrong_file_type(std::string_view head) {
  constexpr std::array<std::pair<std::string_view, const char*>, 5> kArchives = {
      {{"\x1f\x8b", "gzip"},
       {"PK\x03\x04", "zip"},
       {"\x28\xb5\x2f\xfd", "zstd"},
       {"\xfd\x37zXZ", "xz"},
       {"BZh", "bzip2"}}};
  if (head.empty()) return make_fault("it is empty");
  for (const auto& [signature, format] : kArchives) {
    if (head.starts_with(signature)) return make_fault("it is compressed with {}; unpack it first", format);
  }
  if (head.starts_with("ZKSN")) return make_fault("it is a snapshot of ZooKeeper, not of etcd");
  return make_fault("it is not a file from `etcdctl snapshot save`, or its beginning is damaged");
}

Status compare_sha256(const ReadAt& read, uint64_t size) {
  constexpr uint64_t kChunkBytes = 1 << 20;
  Sha256 actual;
  for (uint64_t offset = 0; offset < size; offset += kChunkBytes) {
    const auto chunk = read(offset, std::min(kChunkBytes, size - offset));
    if (!chunk) return chunk.fault();
    actual.add(*chunk);
  }
  const auto expected = read(size, kSha256Bytes);
  if (!expected) return expected.fault();
  if (actual.finish() != *expected)
    return make_fault("it is damaged: its SHA-256 checksum does not match its content");
  return ok_status();
}

int64_t big_endian(std::string_view bytes) {
  uint64_t value = 0;
  for (const char byte : bytes) value = value << 8 | static_cast<unsigned char>(byte);
  return static_cast<int64_t>(value);
}

// A key of the bucket "key": 8 bytes of revision, '_', 8 bytes of position, and 't' for a deletion.
std::optional<Record> parse_revision(std::string_view key) {
  const bool is_deletion = key.size() == 18 && key[17] == 't';
  if ((key.size() != 17 && !is_deletion) || key[8] != '_') return std::nullopt;
  const int64_t revision = big_endian(key.substr(0, 8));
  if (revision < 0 || revision > kMaxImportedRevision) return std::nullopt;
  return Record{is_deletion ? Record::deletion : Record::put, revision, big_endian(key.substr(9, 8)), {}};
}

class SnapshotScan {
 public:
  SnapshotScan(BoltFile& file, const RecordVisitor& visit) : file_(file), visit_(visit) {}

  Result<SnapshotInfo> run() {
    using Reader = Status (SnapshotScan::*)(std::string_view, std::string_view);
    const std::array<std::pair<const char*, Reader>, 8> buckets = {{{"cluster", &SnapshotScan::cluster},
                                                                    {"meta", &SnapshotScan::meta},
                                                                    {"alarm", &SnapshotScan::alarm},
                                                                    {"auth", &SnapshotScan::auth},
                                                                    {"authRoles", &SnapshotScan::role},
                                                                    {"authUsers", &SnapshotScan::user},
                                                                    {"lease", &SnapshotScan::lease},
                                                                    {"key", &SnapshotScan::change}}};
    for (const auto& [name, reader] : buckets) {
      const Status scanned = file_.scan(
          name, [this, reader = reader](auto key, auto value) { return (this->*reader)(key, value); });
      if (!scanned) return scanned.fault();
    }
    if (info_.manifest.auth_enabled && !has_root_)
      return make_fault("it is damaged: authentication is enabled, but the user root is missing");
    return info_;
  }

 private:
  Status cluster(std::string_view key, std::string_view value) {
    if (key != "clusterVersion") return ok_status();
    if (value.size() > 16 || value.find_first_not_of("0123456789.") != std::string_view::npos)
      return make_fault("it is damaged: its version of etcd is malformed");
    if (!value.starts_with("3.")) return make_fault("it is from etcd {}; only etcd 3 is supported", value);
    info_.etcd_version = value;
    return ok_status();
  }

  // etcd refuses reads below a compaction as soon as it is scheduled. A compaction can remove all changes of
  // the newest revision, which is then known only from here.
  Status meta(std::string_view key, std::string_view value) {
    if (key == "consistent_index") info_.applied_index = static_cast<uint64_t>(big_endian(value));
    if (key != "scheduledCompactRev" && key != "finishedCompactRev") return ok_status();
    const auto compaction = parse_revision(value);
    if (!compaction) return make_fault("it is damaged: its compaction revision is malformed");
    info_.manifest.compacted = std::max(info_.manifest.compacted, compaction->revision);
    info_.manifest.revision = std::max(info_.manifest.revision, compaction->revision);
    return ok_status();
  }

  Status alarm(std::string_view key, std::string_view) {
    if (is_corruption_alarm(key)) info_.has_corruption_alarm = true;
    return ok_status();
  }

  Status auth(std::string_view key, std::string_view value) {
    if (key == "authEnabled") {
      if (value.size() != 1 || big_endian(value) > 1)
        return make_fault("it is damaged: it does not say whether authentication is enabled");
      info_.manifest.auth_enabled = value[0] == 1;
    } else if (key == "authRevision") {
      if (value.size() != 8 || big_endian(value) < 0 || big_endian(value) > kMaxImportedRevision)
        return make_fault("it is damaged: its authentication revision is malformed");
      info_.manifest.auth_revision = big_endian(value);
    }
    return ok_status();
  }

  // The keys of a bucket are unique, so a record that agrees with its key occurs once.
  Status role(std::string_view key, std::string_view value) {
    const auto decoded = decode_role(value);
    if (!decoded || decoded->name != key) return make_fault("it is damaged: a role is malformed");
    return emit({Record::role, 0, 0, value});
  }

  Status user(std::string_view key, std::string_view value) {
    const auto decoded = decode_user(value);
    if (!decoded || decoded->name != key) return make_fault("it is damaged: a user is malformed");
    if (key == "root") has_root_ = true;
    return emit({Record::user, 0, 0, value});
  }

  Status lease(std::string_view key, std::string_view value) {
    const auto decoded = decode_lease(value);
    if (!decoded || key.size() != 8 || decoded->id != big_endian(key))
      return make_fault("it is damaged: a lease is malformed");
    return emit({Record::lease, 0, 0, value});
  }

  Status change(std::string_view key, std::string_view value) {
    auto record = parse_revision(key);
    if (!record || std::pair(record->revision, record->sub) <= last_change_)
      return make_fault("it is damaged: the revision after {} is malformed", last_change_.first);
    last_change_ = {record->revision, record->sub};
    info_.manifest.revision = std::max(info_.manifest.revision, record->revision);
    // `etcdutl snapshot restore --bump-revision` leaves an empty entry.
    if (value.empty()) return ok_status();
    record->bytes = value;
    return emit(*record);
  }

  Status emit(const Record& record) {
    if (const Status checked = check_record(record); !checked)
      return make_fault("it is damaged: {}", checked.fault().message);
    ++info_.manifest.records;
    info_.manifest.bytes += static_cast<int64_t>(record.bytes.size());
    return visit_(record);
  }

  BoltFile& file_;
  const RecordVisitor& visit_;
  SnapshotInfo info_;
  std::pair<int64_t, int64_t> last_change_ = {0, 0};
  bool has_root_ = false;
};

}  // namespace

Result<uint64_t> verify_snapshot(const ReadAt& read, uint64_t file_size, Checksum checksum) {
  const auto head = read(0, std::min<uint64_t>(file_size, BoltFile::kSignatureBytes));
  if (!head) return head.fault();
  if (!BoltFile::has_signature(*head)) return wrong_file_type(*head);
  const uint64_t excess = file_size % kSectorBytes;
  const uint64_t size = file_size - excess;
  // This comes first because it can tell a truncated file from a damaged one.
  if (const auto file = BoltFile::open(read, size); !file) return file.fault();
  if (checksum == Checksum::skipped) return size;
  if (excess == 0) {
    return make_fault(
        "it has no checksum, so it is truncated or was copied from a data directory. Use `etcdctl snapshot "
        "save`, or --skip-hash-check for the file member/snap/db of a stopped etcd");
  }
  if (excess != kSha256Bytes)
    return make_fault("it is truncated or damaged: it does not end with a complete checksum");
  if (const Status compared = compare_sha256(read, size); !compared) return compared.fault();
  return size;
}

Result<SnapshotInfo> scan_snapshot(const ReadAt& read, uint64_t database_size, const RecordVisitor& visit) {
  auto file = BoltFile::open(read, database_size);
  if (!file) return file.fault();
  if (!file->has_bucket("key") || !file->has_bucket("meta"))
    return make_fault("it is a bbolt database, but not one of etcd 3");
  return SnapshotScan(*file, visit).run();
}

}  // namespace paddock::etcd_snapshot
