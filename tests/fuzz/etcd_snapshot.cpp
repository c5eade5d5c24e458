// A file from `etcdctl snapshot save`. The reader stays within the file, reads no page twice, and yields only
// valid records in order.
#include <string>
#include <utility>

#include "protocol/etcd_snapshot/records.h"
#include "protocol/etcd_snapshot/snapshot_reader.h"
#include "tests/fuzz/fuzz_target.h"

using namespace paddock;
using namespace paddock::etcd_snapshot;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view file = fuzz::text_of(data, size);
  size_t bytes_read = 0;
  const ReadAt read = [&](uint64_t offset, size_t count) -> Result<std::string> {
    PADDOCK_CHECK(offset <= size && count <= size - offset, "{} bytes at {} are outside the file", count,
                  offset);
    bytes_read += count;
    return std::string(file.substr(offset, count));
  };
  const bool has_checksum = verify_snapshot(read, size, Checksum::required).ok();
  // The checksum would keep nearly all inputs from the rest.
  const auto database = verify_snapshot(read, size, Checksum::skipped);
  PADDOCK_CHECK(database.ok() || !has_checksum, "only the stricter check accepts the file");
  if (!database) return 0;

  bytes_read = 0;
  std::pair<int64_t, int64_t> last{0, 0};
  const auto info = scan_snapshot(read, *database, [&](const Record& record) {
    PADDOCK_CHECK(check_record(record).ok(), "an invalid record is visited");
    if (record.kind == Record::user) {
      const StoredUser user = *decode_user(record.bytes.view());
      PADDOCK_CHECK(decode_user(encode(user)) == user, "a user changes when it is stored again");
    } else if (record.kind == Record::role) {
      const StoredRole role = *decode_role(record.bytes.view());
      PADDOCK_CHECK(decode_role(encode(role)) == role, "a role changes when it is stored again");
    } else if (record.kind != Record::lease) {
      PADDOCK_CHECK(std::pair(record.revision, record.sub) > last, "revision {} is out of order",
                    record.revision);
      last = {record.revision, record.sub};
    }
    return ok_status();
  });
  PADDOCK_CHECK(bytes_read <= 2 * size, "{} bytes were read from a file of {}", bytes_read, size);
  fuzz::note(info);
  if (!info) return 0;
  const Manifest& manifest = info->manifest;
  PADDOCK_CHECK(manifest.revision >= last.first && manifest.revision >= manifest.compacted &&
                    manifest.bytes <= static_cast<int64_t>(size),
                "the manifest contradicts the records");
  return 0;
}
