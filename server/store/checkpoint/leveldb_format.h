// The parts of LevelDB's format for which its library has no public interface: internal keys, the manifest
// and the log. Earlier versions of Paddock open the checkpoint as a LevelDB database, so these are fixed.
//
// Threads: any. Nothing here does I/O.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/store/little_endian.h"
#include "znode/checkpoint/delta.h"

namespace paddock::store {

// An internal key is the key and a tag: the sequence number, and whether the entry has a value or is a
// deletion. Requires for the functions that take one: it has at least kTagBytes.
inline constexpr size_t kTagBytes = 8;

inline uint64_t make_tag(uint64_t sequence, bool has_value) {
  return sequence << 8 | (has_value ? 1 : 0);
}
inline uint64_t tag_of(std::string_view internal_key) {
  return load<uint64_t>(internal_key.data() + internal_key.size() - kTagBytes);
}
inline std::string_view key_of(std::string_view internal_key) {
  return {internal_key.data(), internal_key.size() - kTagBytes};
}
// By key, and the newest entry of a key first.
inline int compare_internal_keys(std::string_view left, std::string_view right) {
  if (const int order = key_of(left).compare(key_of(right)); order != 0) return order;
  if (tag_of(left) == tag_of(right)) return 0;
  return tag_of(left) > tag_of(right) ? -1 : 1;
}

// The checksum of a record or of a table's block.
uint32_t masked_crc32c(std::string_view bytes);
// True if masked_crc32c() uses a CPU instruction. Otherwise it is slower than the library's own code.
bool has_fast_crc32c();

struct ManifestTable {
  uint64_t number = 0;
  uint64_t file_bytes = 0;
  std::string smallest;  // internal keys that bound those of the table
  std::string largest;
};

struct Manifest {
  std::vector<ManifestTable> tables;
  uint64_t next_file = 0;
  uint64_t first_log = 0;  // logs with a lower number are obsolete
  uint64_t last_sequence = 0;
  bool has_levels = false;  // a table is above level 0
};

// How a file of records ends. The records before that point are valid.
enum class RecordsEnd : uint8_t {
  complete,
  cut_short,  // in an append that was never synced
  invalid,    // corruption, or a torn write
};

std::string file_of_one_record(std::string_view record);
// One record with all tables at level 0, where they may overlap.
std::string encode_manifest(const Manifest& manifest);
// Nothing if the valid records do not describe a database.
std::optional<Manifest> decode_manifest(std::string_view file, RecordsEnd& end);
// Adds the entries of the valid batches in a LevelDB log to `entries`, in order.
RecordsEnd decode_batches(std::string_view file, znode::Delta& entries);

}  // namespace paddock::store
