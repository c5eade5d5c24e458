// A manifest and a log are files of records, in blocks of 32 KiB. A record is cut into fragments:
//   fragment  u32 masked CRC-32C of type and data | u16 length | u8 type | data
// A record of the manifest is a list of numbered fields. A record of the log is a batch:
//   batch     u64 sequence | u32 count | (u8 1, key, value | u8 0, key)...
// Strings have a varint length, and fixed integers are little-endian.
#include "server/store/checkpoint/leveldb_format.h"

#include <algorithm>
#include <array>
#include <map>
#include <utility>

namespace paddock::store {
namespace {

constexpr size_t kRecordBlockBytes = 32 << 10;
constexpr size_t kFragmentHeaderBytes = 7;
constexpr size_t kBatchHeaderBytes = 12;
constexpr std::string_view kComparatorName = "leveldb.BytewiseComparator";
// Each commit rewrites the manifest, so long paths must not make it large.
constexpr size_t kMaxBoundBytes = 128;

enum FragmentType : char { kOnlyFragment = 1, kFirstFragment, kMiddleFragment, kLastFragment };
enum ManifestField : uint8_t {
  kComparatorField = 1,
  kLogNumberField,
  kNextFileField,
  kLastSequenceField,
  kCompactPointerField,
  kRemovedTableField,
  kAddedTableField,
  kPreviousLogField = 9,
};

constexpr std::array<uint32_t, 256> crc32c_table() {
  std::array<uint32_t, 256> table{};
  for (uint32_t byte = 0; byte < table.size(); ++byte) {
    uint32_t crc = byte;
    for (int bit = 0; bit < 8; ++bit) crc = crc >> 1 ^ ((crc & 1) != 0 ? 0x82f63b78 : 0);
    table[byte] = crc;
  }
  return table;
}

#ifdef __x86_64__
// Consumes all complete words of `bytes`.
[[gnu::target("sse4.2")]] uint32_t crc32c_of_words(uint64_t crc, std::string_view& bytes) {
  const size_t end = bytes.size() / sizeof(uint64_t) * sizeof(uint64_t);
  for (size_t at = 0; at < end; at += sizeof(uint64_t))
    crc = __builtin_ia32_crc32di(crc, load<uint64_t>(bytes.data() + at));
  bytes.remove_prefix(end);
  return static_cast<uint32_t>(crc);
}
#endif

// `use`: bool(std::string_view record); false if the record is malformed.
template <class Use>
RecordsEnd for_each_record(std::string_view file, Use use) {
  std::string record;
  bool is_open = false;
  for (size_t offset = 0; offset < file.size();) {
    const size_t room = kRecordBlockBytes - offset % kRecordBlockBytes;
    if (room < kFragmentHeaderBytes) {
      offset += room;
      continue;
    }
    const std::string_view rest = file.substr(offset);
    if (rest.size() < kFragmentHeaderBytes || rest.find_first_not_of('\0') == std::string_view::npos) {
      return RecordsEnd::cut_short;
    }
    const size_t length = load<uint16_t>(rest.data() + 4);
    if (kFragmentHeaderBytes + length > room) return RecordsEnd::invalid;
    if (kFragmentHeaderBytes + length > rest.size()) return RecordsEnd::cut_short;
    // NOLINTNEXTLINE(bugprone-suspicious-stringview-data-usage): it reads four bytes, not a C string
    if (load<uint32_t>(rest.data()) != masked_crc32c(rest.substr(6, 1 + length))) return RecordsEnd::invalid;
    const char type = rest[6];
    const bool begins = type == kOnlyFragment || type == kFirstFragment;
    if (type < kOnlyFragment || type > kLastFragment || begins == is_open) return RecordsEnd::invalid;
    if (begins) record.clear();
    record += rest.substr(kFragmentHeaderBytes, length);
    is_open = type == kFirstFragment || type == kMiddleFragment;
    if (!is_open && !use(std::string_view(record))) return RecordsEnd::invalid;
    offset += kFragmentHeaderBytes + length;
  }
  return is_open ? RecordsEnd::cut_short : RecordsEnd::complete;
}

void append_varint(std::string& out, uint64_t number) {
  for (; number >= 0x80; number >>= 7) out += static_cast<char>(number | 0x80);
  out += static_cast<char>(number);
}

void append_sized(std::string& out, std::string_view bytes) {
  append_varint(out, bytes.size());
  out += bytes;
}

// After a malformed item it is at its end, and ok() is false.
class FieldReader {
 public:
  explicit FieldReader(std::string_view bytes) : rest_(bytes) {}
  bool ok() const { return ok_; }
  bool at_end() const { return rest_.empty(); }

  uint64_t varint() {
    uint64_t number = 0;
    for (int shift = 0; shift < 64 && !rest_.empty(); shift += 7) {
      const auto byte = static_cast<uint8_t>(rest_.front());
      rest_.remove_prefix(1);
      number |= static_cast<uint64_t>(byte & 0x7f) << shift;
      if (byte < 0x80) return number;
    }
    fail();
    return 0;
  }
  std::string_view sized(size_t at_least = 0) {
    const uint64_t size = varint();
    if (size < at_least || size > rest_.size()) fail();
    const std::string_view bytes = rest_.substr(0, size);
    rest_.remove_prefix(bytes.size());
    return bytes;
  }
  void fail() {
    ok_ = false;
    rest_ = {};
  }

 private:
  std::string_view rest_;
  bool ok_ = true;
};

std::string short_lower_bound(const std::string& internal_key) {
  if (key_of(internal_key).size() <= kMaxBoundBytes) return internal_key;
  return internal_key.substr(0, kMaxBoundBytes) + internal_key.substr(internal_key.size() - kTagBytes);
}

std::string short_upper_bound(const std::string& internal_key) {
  const size_t last = internal_key.find_last_not_of('\xff', kMaxBoundBytes - 1);
  if (key_of(internal_key).size() <= kMaxBoundBytes || last == std::string::npos) return internal_key;
  std::string bound = internal_key.substr(0, last + 1);
  bound.back() = static_cast<char>(static_cast<uint8_t>(bound.back()) + 1);
  return bound + internal_key.substr(internal_key.size() - kTagBytes);
}

// The result of the manifest's records so far.
class ManifestEdits {
 public:
  bool apply(std::string_view record) {
    FieldReader fields(record);
    while (!fields.at_end()) apply_field(fields);
    is_malformed_ = !fields.ok();
    return fields.ok();
  }

  std::optional<Manifest> finish() {
    if (is_malformed_ || manifest_.next_file == 0) return std::nullopt;
    for (const uint64_t number : order_) {
      auto listed = tables_.extract(number);
      if (!listed) continue;
      manifest_.has_levels = manifest_.has_levels || listed.mapped().level > 0;
      manifest_.tables.push_back(std::move(listed.mapped().table));
    }
    return std::move(manifest_);
  }

 private:
  struct Listed {
    uint64_t level = 0;
    ManifestTable table;
  };

  void apply_field(FieldReader& fields) {
    switch (fields.varint()) {
      case kComparatorField:
        if (fields.sized() != kComparatorName) fields.fail();
        break;
      case kLogNumberField:
        manifest_.first_log = fields.varint();
        break;
      case kNextFileField:
        manifest_.next_file = fields.varint();
        break;
      case kLastSequenceField:
        manifest_.last_sequence = fields.varint();
        break;
      case kCompactPointerField:
        fields.varint();
        fields.sized();
        break;
      case kRemovedTableField:  // in a move to another level, it precedes the addition
        fields.varint();
        tables_.erase(fields.varint());
        break;
      case kAddedTableField:
        add_table(fields);
        break;
      case kPreviousLogField:
        if (fields.varint() != 0) fields.fail();
        break;
      default:
        fields.fail();
    }
  }

  void add_table(FieldReader& fields) {
    Listed listed;
    listed.level = fields.varint();
    listed.table.number = fields.varint();
    listed.table.file_bytes = fields.varint();
    listed.table.smallest = fields.sized(kTagBytes);
    listed.table.largest = fields.sized(kTagBytes);
    order_.push_back(listed.table.number);
    tables_[order_.back()] = std::move(listed);
  }

  Manifest manifest_;
  std::map<uint64_t, Listed> tables_;  // by number
  std::vector<uint64_t> order_;
  bool is_malformed_ = false;
};

// Adds all entries of the batch or none.
bool decode_batch(std::string_view record, znode::Delta& entries) {
  if (record.size() < kBatchHeaderBytes) return false;
  std::vector<znode::Delta::Entry> batch;
  FieldReader fields(record.substr(kBatchHeaderBytes));
  while (!fields.at_end()) {
    const uint64_t has_value = fields.varint();
    if (has_value > 1) return false;
    batch.push_back({fields.sized(), std::nullopt});
    if (has_value == 1) batch.back().value = fields.sized();
  }
  if (!fields.ok() || batch.size() != load<uint32_t>(record.data() + 8)) return false;
  for (const znode::Delta::Entry& entry : batch) entries.add(entry.key, entry.value);
  return true;
}

}  // namespace

bool has_fast_crc32c() {
#ifdef __x86_64__
  return __builtin_cpu_supports("sse4.2") != 0;
#else
  return false;
#endif
}

uint32_t masked_crc32c(std::string_view bytes) {
  static constexpr std::array<uint32_t, 256> kTable = crc32c_table();
  uint32_t crc = UINT32_MAX;
#ifdef __x86_64__
  if (has_fast_crc32c()) crc = crc32c_of_words(crc, bytes);
#endif
  for (const char byte : bytes) crc = kTable[(crc ^ static_cast<uint8_t>(byte)) & 0xff] ^ crc >> 8;
  return std::rotr(~crc, 15) + 0xa282ead8;
}

std::string file_of_one_record(std::string_view record) {
  std::string file;
  do {
    const std::string_view data = record.substr(0, kRecordBlockBytes - kFragmentHeaderBytes);
    record.remove_prefix(data.size());
    const char if_last = file.empty() ? kOnlyFragment : kLastFragment;
    const char otherwise = file.empty() ? kFirstFragment : kMiddleFragment;
    const std::string checked = (record.empty() ? if_last : otherwise) + std::string(data);
    append_to(file, masked_crc32c(checked));
    append_to(file, static_cast<uint16_t>(data.size()));
    file += checked;
  } while (!record.empty());
  return file;
}

std::string encode_manifest(const Manifest& manifest) {
  std::string record;
  append_varint(record, kComparatorField);
  append_sized(record, kComparatorName);
  append_varint(record, kLogNumberField);
  append_varint(record, manifest.first_log);
  append_varint(record, kNextFileField);
  append_varint(record, manifest.next_file);
  append_varint(record, kLastSequenceField);
  append_varint(record, manifest.last_sequence);
  for (const ManifestTable& table : manifest.tables) {
    append_varint(record, kAddedTableField);
    append_varint(record, 0);
    append_varint(record, table.number);
    append_varint(record, table.file_bytes);
    append_sized(record, short_lower_bound(table.smallest));
    append_sized(record, short_upper_bound(table.largest));
  }
  return file_of_one_record(record);
}

std::optional<Manifest> decode_manifest(std::string_view file, RecordsEnd& end) {
  ManifestEdits edits;
  end = for_each_record(file, [&](std::string_view record) { return edits.apply(record); });
  return edits.finish();
}

RecordsEnd decode_batches(std::string_view file, znode::Delta& entries) {
  return for_each_record(file, [&](std::string_view record) { return decode_batch(record, entries); });
}

}  // namespace paddock::store
