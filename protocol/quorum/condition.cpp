#include "protocol/quorum/condition.h"

#include "protocol/jute/reader.h"
#include "protocol/jute/writer.h"

namespace paddock::quorum {
namespace {

void write_tree_digest(jute::Writer& writer, const std::optional<TreeDigest>& digest) {
  writer.write_long(digest ? digest->zxid.value : -1);
  writer.write_long(digest ? static_cast<int64_t>(digest->digest) : 0);
}

std::optional<TreeDigest> read_tree_digest(jute::Reader& reader) {
  const Zxid zxid{reader.read_long()};
  const auto digest = static_cast<uint64_t>(reader.read_long());
  return zxid.value < 0 ? std::nullopt : std::optional(TreeDigest{zxid, digest});
}

}  // namespace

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
  const Comparison& comparison = condition.comparison;
  writer.write_bool(comparison.is_wanted);
  writer.write_long(comparison.requested.value_or(Zxid{-1}).value);
  write_tree_digest(writer, comparison.own);
  write_tree_digest(writer, comparison.agreed);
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
  Comparison& comparison = condition.comparison;
  comparison.is_wanted = reader.read_bool();
  if (const int64_t zxid = reader.read_long(); zxid >= 0) comparison.requested = Zxid{zxid};
  comparison.own = read_tree_digest(reader);
  comparison.agreed = read_tree_digest(reader);
  const bool is_known = condition.tree == TreeCondition::sound || condition.tree == TreeCondition::corrupt;
  if (!reader.ok() || !is_known) return std::nullopt;
  return condition;
}

}  // namespace paddock::quorum
