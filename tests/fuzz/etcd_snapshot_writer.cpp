// The input describes records, with three bytes for each. The reader accepts the snapshot that is written
// from them, and yields the same records and manifest.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "protocol/etcd_snapshot/records.h"
#include "protocol/etcd_snapshot/snapshot_reader.h"
#include "protocol/etcd_snapshot/snapshot_writer.h"
#include "tests/fuzz/fuzz_target.h"

using namespace paddock;
using namespace paddock::etcd_snapshot;

namespace {

constexpr size_t kMaxContentBytes = size_t{8} << 20;

struct OwnedRecord {
  int32_t kind = Record::put;
  int64_t revision = 0;
  int64_t sub = 0;
  std::string bytes;
  friend bool operator==(const OwnedRecord&, const OwnedRecord&) = default;
};

// The bytes are the kind, the size and the distance to the previous revision.
std::vector<OwnedRecord> records_of(const uint8_t* data, size_t size, int64_t& revision) {
  std::vector<OwnedRecord> records;
  int64_t sub = 0;
  for (size_t at = 0, bytes = 0; at + 3 <= size && bytes < kMaxContentBytes; at += 3) {
    const std::string filler(size_t{data[at + 1]} << (data[at] >> 3 & 7) * 2, static_cast<char>(data[at]));
    const std::string name = fmt::format("{:08}{}", at, filler);
    bytes += filler.size();
    if ((data[at] & 7) == 0) {
      records.push_back({Record::role, 0, 0, encode(StoredRole{name})});
    } else if ((data[at] & 7) == 1) {
      records.push_back({Record::user, 0, 0, encode(StoredUser{name})});
    } else if ((data[at] & 7) == 2) {
      records.push_back(
          {Record::lease, 0, 0, encode(StoredLease{static_cast<int64_t>(at + 1), data[at + 1]})});
    } else {
      revision += data[at + 2];
      sub = data[at + 2] == 0 ? sub + 1 : 0;
      const bool is_put = (data[at] & 7) != 3;
      records.push_back(
          {is_put ? Record::put : Record::deletion, revision, sub,
           encode(is_put ? StoredVersion{"key", filler, 1, revision, 1} : StoredVersion{name, ""})});
    }
  }
  // Roles, users, leases, changes.
  std::stable_sort(records.begin(), records.end(), [](const OwnedRecord& a, const OwnedRecord& b) {
    return std::max<int32_t>(a.kind, Record::deletion) > std::max<int32_t>(b.kind, Record::deletion);
  });
  return records;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  Manifest manifest;
  const std::vector<OwnedRecord> records = records_of(data, size, manifest.revision);
  manifest.revision += static_cast<int64_t>(size % 3);
  manifest.compacted = manifest.revision / 2;

  std::string file;
  const auto fill = [&](SnapshotWriter& writer) {
    for (const OwnedRecord& record : records) {
      writer.add({record.kind, record.revision, record.sub, record.bytes});
      if (writer.pending() > 0) file += writer.take(size);
    }
    return writer.finish();
  };
  SnapshotWriter measuring(manifest);
  const uint64_t database_size = fill(measuring);
  SnapshotWriter writer(manifest, database_size);
  PADDOCK_CHECK(fill(writer) == database_size, "the two passes differ");
  file += writer.take(SIZE_MAX);
  file += writer.checksum();

  const ReadAt read = [&](uint64_t offset, size_t count) -> Result<std::string> {
    return file.substr(offset, count);
  };
  const auto verified = verify_snapshot(read, file.size(), Checksum::required);
  PADDOCK_CHECK(verified.ok() && *verified == database_size, "the file is not accepted");
  std::vector<OwnedRecord> again;
  const auto info = scan_snapshot(read, database_size, [&](const Record& record) {
    again.push_back({record.kind, record.revision, record.sub, record.bytes.str()});
    return ok_status();
  });
  fuzz::note(info);
  PADDOCK_CHECK(info.ok(), "{}", info.fault().message);
  PADDOCK_CHECK(again == records, "the records differ");
  PADDOCK_CHECK(
      info->manifest.revision == manifest.revision && info->manifest.compacted == manifest.compacted,
      "the revisions differ");
  return 0;
}
