#include "protocol/quorum/condition.h"

#include "protocol/jute/reader.h"
#include "protocol/jute/writer.h"

namespace paddock::quorum {

std::string encode_condition(const Condition& condition) {
  std::string bytes;
  jute::Writer writer(bytes);
  writer.write_byte(static_cast<uint8_t>(condition.tree));
  writer.write_bool(condition.is_tolerated);
  writer.write_bool(condition.is_disk_low);
  writer.write_bool(condition.wants_reply);
  writer.write_long(condition.found_at.value);
  writer.write_long(condition.checked_at.value);
  writer.write_long(condition.full_disk ? condition.full_disk->value : -1);
  return bytes;
}

std::optional<Condition> decode_condition(std::string_view bytes) {
  jute::Reader reader(bytes);
  Condition condition;
  condition.tree = static_cast<TreeCondition>(reader.read_byte());
  condition.is_tolerated = reader.read_bool();
  condition.is_disk_low = reader.read_bool();
  condition.wants_reply = reader.read_bool();
  condition.found_at = Zxid{reader.read_long()};
  condition.checked_at = Zxid{reader.read_long()};
  if (const int64_t server = reader.read_long(); server >= 0) condition.full_disk = ServerId{server};
  if (!reader.ok() || condition.tree > TreeCondition::corrupt) return std::nullopt;
  return condition;
}

}  // namespace paddock::quorum
