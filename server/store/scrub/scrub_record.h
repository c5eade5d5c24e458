// The file SCRUB (little-endian). It only serves monitoring, so a server starts without it.
//
//   "PDKSCRB1" | i64 scrubbed_ms | i64 repaired_ms | i64 repairs | u8 part | u64 XXH3-64 of all before
#pragma once

#include <string>
#include <string_view>

#include "server/store/scrub/scrub_status.h"

namespace paddock::store {

std::string encode_scrub_record(const ScrubRecord& record);
// An empty record if the bytes are invalid.
ScrubRecord decode_scrub_record(std::string_view bytes);

}  // namespace paddock::store
