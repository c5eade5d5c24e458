// The checkpoint's manifest, and the log that LevelDB has left beside it. The input is read as a file, and as
// the content of one record with valid checksums. It is also read as the file SCRUB.
#include "server/store/checkpoint/leveldb_format.h"
#include "server/store/scrub/scrub_record.h"
#include "tests/fuzz/fuzz_target.h"

using namespace paddock;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string input(fuzz::text_of(data, size));
  const store::ScrubRecord scrub = store::decode_scrub_record(input);
  PADDOCK_CHECK(scrub == store::ScrubRecord{} || store::encode_scrub_record(scrub) == input,
                "an invalid scrub record was accepted");
  for (const std::string& file : {input, store::file_of_one_record(input)}) {
    znode::Delta entries;
    store::decode_batches(file, entries);
    fuzz::note(!entries.entries.empty(), file == input ? "file" : "batch");
    PADDOCK_CHECK(entries.bytes <= file.size(), "a log holds more than its size");
    store::RecordsEnd end = store::RecordsEnd::complete;
    const auto manifest = store::decode_manifest(file, end);
    fuzz::note(manifest, file == input ? "file" : "manifest");
    if (!manifest) continue;
    const auto again = store::decode_manifest(store::encode_manifest(*manifest), end);
    PADDOCK_CHECK(
        again && end == store::RecordsEnd::complete && again->tables.size() == manifest->tables.size(),
        "a rewritten manifest differs");
  }
  return 0;
}
