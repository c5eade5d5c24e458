// What `paddock etcd restore --prefix` reads: the snapshot file of a backup, and a server's clock report.
#include <string>
#include <vector>

#include "client/program/offline/etcd_backup_keys.h"
#include "server/history/stamp_lookup.h"
#include "tests/fuzz/fuzz_target.h"

using namespace paddock;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view bytes = fuzz::text_of(data, size);
  if (const auto clock = history::decode_clock(bytes)) {
    const std::vector<history::Stamp> stamps = {{Zxid{10}, 1000}, {Zxid{20}, 9000}, {Zxid{30}, 5000}};
    for (const size_t index : history::resolve_stamp(stamps, *clock, 6000))
      PADDOCK_CHECK(index < stamps.size(), "stamp {} does not exist", index);
  }

  client::tools::BackupKeys saved("/a");
  if (!saved.add(bytes.substr(0, size / 2)) || !saved.add(bytes.substr(size / 2))) return 0;
  const auto keys = saved.finish();
  fuzz::note(keys);
  if (!keys) return 0;
  std::string last;
  for (const client::tools::EtcdKey& key : *keys) {
    PADDOCK_CHECK(key.key.starts_with("/a") && key.key > last, "a key is out of order or lacks the prefix");
    PADDOCK_CHECK(key.mod_revision <= saved.revision(), "a key is newer than its keyspace");
    last = key.key;
  }
  return 0;
}
