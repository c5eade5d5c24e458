#include "protocol/etcd_snapshot/snapshot_writer.h"

#include <fmt/format.h>

#include <algorithm>
#include <catch2/catch.hpp>
#include <cstring>
#include <string>

#include "protocol/etcd_snapshot/bolt_format.h"
#include "protocol/etcd_snapshot/records.h"
#include "protocol/etcd_snapshot/snapshot_reader.h"

namespace paddock::etcd_snapshot {
namespace {

ReadAt reader_of(const std::string& file) {
  return [&file](uint64_t offset, size_t size) -> Result<std::string> { return file.substr(offset, size); };
}

template <class Number>
Number number_at(const std::string& file, size_t offset) {
  Number number = 0;
  std::memcpy(&number, file.data() + offset, sizeof number);
  return number;
}

}  // namespace

// Keys of 9 KiB fill a leaf with three entries, and give branches overflow pages.
TEST_CASE("a written bucket is read back at every size around a full branch, and no branch has one child") {
  const size_t count = GENERATE(0, 1, 3, 4, 3 * 116, 3 * 116 + 1, 3 * 117 + 1, 3 * 118 + 1, 3 * 233);
  const auto key_of = [](size_t number) { return fmt::format("{:09000}", number); };
  const auto fill = [&](BoltWriter writer) {
    for (size_t i = 0; i < count; ++i) writer.add(key_of(i), std::to_string(i));
    writer.end_bucket("large");
    writer.end_bucket("empty");
    return writer.finish();
  };
  std::string file;
  const uint64_t size = fill(BoltWriter());
  REQUIRE(fill(BoltWriter(size, file)) == size);
  REQUIRE(file.size() == size);

  auto bolt = BoltFile::open(reader_of(file), size);
  REQUIRE((bolt.ok() && bolt->has_bucket("empty")));
  size_t seen = 0;
  const Status scanned = bolt->scan("large", [&](std::string_view key, std::string_view value) {
    const bool is_right = key == key_of(seen) && value == std::to_string(seen);
    ++seen;
    return is_right ? ok_status() : Status(make_fault("entry {} differs", seen));
  });
  CHECK((scanned.ok() && seen == count));
  for (size_t page = 0; page < size; page += size_t{4096} * (1 + number_at<uint32_t>(file, page + 12))) {
    if (number_at<uint16_t>(file, page + 8) == kBranchPage) CHECK(number_at<uint16_t>(file, page + 10) >= 2);
  }
}

TEST_CASE("a snapshot is written in bounded memory, and keeps a revision that has no change") {
  const Manifest manifest{
      .revision = 1'000'000'000, .compacted = 500, .auth_enabled = true, .auth_revision = 7};
  const std::string value(3000, 'x');
  std::string file;
  size_t most_pending = 0;
  const auto fill = [&](SnapshotWriter& writer) {
    const auto add = [&](Record::Kind kind, int64_t revision, const std::string& bytes) {
      writer.add({kind, revision, 0, bytes});
      most_pending = std::max(most_pending, writer.pending());
      while (writer.pending() > 0) file += writer.take(1000);
    };
    add(Record::role, 0, encode(StoredRole{"root"}));
    add(Record::user, 0, encode(StoredUser{"root", "hash", {"root"}}));
    add(Record::lease, 0, encode(StoredLease{-1, 60}));
    for (int64_t revision = 2; revision < 2000; ++revision)
      add(Record::put, revision, encode(StoredVersion{"key", value, 2, revision, revision - 1, -1}));
    return writer.finish();
  };
  SnapshotWriter measuring(manifest);
  const uint64_t size = fill(measuring);
  SnapshotWriter writer(manifest, size);
  REQUIRE(fill(writer) == size);
  file += writer.take(SIZE_MAX);
  file += writer.checksum();
  CHECK(most_pending < 64 << 10);
  CHECK(size < 2000 * value.size() * 12 / 10);

  REQUIRE(verify_snapshot(reader_of(file), file.size(), Checksum::required).ok());
  const auto info = scan_snapshot(reader_of(file), size, [](const Record&) { return ok_status(); });
  REQUIRE(info.ok());
  const Manifest& read = info->manifest;
  CHECK((read.revision == manifest.revision && read.compacted == 500 && read.records == 2001));
  CHECK((read.auth_enabled && read.auth_revision == 7));
}

}  // namespace paddock::etcd_snapshot
