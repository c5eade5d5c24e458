// One file of etcd's write-ahead log.
#include <algorithm>
#include <sstream>

#include "protocol/etcd_snapshot/wal_reader.h"
#include "tests/fuzz/fuzz_target.h"

using namespace paddock;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  std::istringstream file{std::string(fuzz::text_of(data, size))};
  etcd_snapshot::WalReader reader;
  reader.read(file);
  const etcd_snapshot::WalSummary& wal = reader.summary();
  fuzz::note(wal.is_complete);
  PADDOCK_CHECK(std::ranges::is_sorted(wal.writes), "the writes are out of order");
  PADDOCK_CHECK(wal.writes_after(wal.last_index) == 0, "a write follows the last entry");
  return 0;
}
