#include "server/store/scrub/scrub_record.h"

#include "server/store/little_endian.h"

namespace paddock::store {

std::string encode_scrub_record(const ScrubRecord& record) {
  std::string bytes = "PDKSCRB1";
  append_to(bytes, record.scrubbed_ms);
  append_to(bytes, record.repaired_ms);
  append_to(bytes, record.repairs);
  append_to(bytes, static_cast<uint8_t>(record.repaired));
  append_to(bytes, checksum_of(bytes));
  return bytes;
}

ScrubRecord decode_scrub_record(std::string_view bytes) {
  constexpr size_t kRecordBytes = 41;
  if (bytes.size() != kRecordBytes || load<uint8_t>(&bytes[32]) >= kStoredPartNames.size()) return {};
  const ScrubRecord record{load<int64_t>(&bytes[8]), load<int64_t>(&bytes[16]), load<int64_t>(&bytes[24]),
                           static_cast<StoredPart>(bytes[32])};
  return encode_scrub_record(record) == bytes ? record : ScrubRecord{};
}

}  // namespace paddock::store
