#include "server/etcd/layout.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <protozero/pbf_reader.hpp>
#include <protozero/pbf_writer.hpp>

#include "protocol/etcd/codec.h"
#include "znode/reserved.h"

namespace paddock::etcd {
namespace {

// Records are protobuf messages. A tombstone has no field 1, so its first byte tells it from a put.
enum HeaderField : uint32_t {
  kLayoutField = 1,
  kClusterIdField,
  kGenerationField,
  kCompactField,
  kFloorField,
  kLeaseClockField,
  kAlarmField,
  kClientUrlField,
};
enum FloorStampField : uint32_t { kStampedFloorField = 20, kFloorZxidField, kFloorTimeField };
enum LockDelayField : uint32_t { kDelaySinceField = 40, kDelayLengthField };
constexpr uint32_t kFinalLeaseField = 3;
enum TombstoneField : uint32_t { kRangeKeyField = 2, kRangeEndField, kRevokedLeaseField };
constexpr uint32_t kRosterField = 30;
constexpr uint32_t kAlarmCauseField = 15;  // added to etcd's AlarmMember
constexpr char kPutMarker = 0x0a;          // field 1, length-delimited

constexpr uint32_t number_field(uint32_t field) {
  return protozero::tag_and_type(field, protozero::pbf_wire_type::varint);
}
constexpr uint32_t bytes_field(uint32_t field) {
  return protozero::tag_and_type(field, protozero::pbf_wire_type::length_delimited);
}

std::string_view next_bytes(protozero::pbf_reader& reader) {
  const protozero::data_view view = reader.get_view();
  return {view.data(), view.size()};
}

// `read` returns false for a field that it does not know.
template <class Read>
bool read_record(std::string_view data, Read read) {
  try {
    protozero::pbf_reader reader(data.data(), data.size());
    while (reader.next()) {
      if (!read(reader)) reader.skip();
    }
    return true;
  } catch (const protozero::exception&) {
    return false;
  }
}

std::string encode_alarm(const Alarm& alarm) {
  std::string data = encode(static_cast<const AlarmMember&>(alarm));
  if (alarm.cause != AlarmCause::client)
    protozero::pbf_writer(data).add_uint32(kAlarmCauseField, static_cast<uint32_t>(alarm.cause));
  return data;
}

bool decode_alarm(std::string_view data, Alarm& alarm) {
  if (decode(data, static_cast<AlarmMember&>(alarm)) != Error::ok) return false;
  return read_record(data, [&](protozero::pbf_reader& reader) {
    if (reader.tag_and_type() != number_field(kAlarmCauseField)) return false;
    const uint32_t cause = reader.get_uint32();
    if (cause <= static_cast<uint32_t>(AlarmCause::memory)) alarm.cause = static_cast<AlarmCause>(cause);
    return true;
  });
}

void append_hex(std::string& out, uint64_t number) {
  std::array<char, 16> digits{};
  out.append(digits.data(), std::to_chars(digits.data(), digits.data() + digits.size(), number, 16).ptr);
}

std::optional<uint64_t> parse_hex(std::string_view text) {
  if (text.empty() || text.size() > 16 || (text.size() > 1 && text.front() == '0')) return std::nullopt;
  uint64_t number = 0;
  for (const char digit : text) {
    const bool is_decimal = digit >= '0' && digit <= '9';
    if (!is_decimal && (digit < 'a' || digit > 'f')) return std::nullopt;
    number = number << 4 | static_cast<uint64_t>(is_decimal ? digit - '0' : digit - 'a' + 10);
  }
  return number;
}

}  // namespace

Member Header::announced(int64_t server) const {
  Member member{.id = static_cast<uint64_t>(server)};
  const auto url = client_urls.find(server);
  if (url == client_urls.end()) return member;
  if (const auto details = member_details.find(server); details != member_details.end()) {
    member.name = details->second.name;
    member.client_urls = details->second.further_client_urls;
  }
  member.client_urls.insert(member.client_urls.begin(), url->second);
  return member;
}

void Header::announce(const Member& member) {
  const auto server = static_cast<int64_t>(member.id);
  client_urls.erase(server);
  member_details.erase(server);
  if (member.client_urls.empty()) return;
  client_urls[server] = member.client_urls.front();
  MemberDetails details{member.name, {member.client_urls.begin() + 1, member.client_urls.end()}};
  if (details != MemberDetails{}) member_details[server] = std::move(details);
}

bool Header::has_alarm(AlarmType type) const {
  return std::any_of(alarms.begin(), alarms.end(),
                     [&](const AlarmMember& raised) { return raised.alarm == type; });
}

bool Header::has_memory_alarm() const {
  return std::any_of(alarms.begin(), alarms.end(),
                     [](const Alarm& raised) { return raised.cause == AlarmCause::memory; });
}

std::string encode_header(const Header& header) {
  std::string data;
  protozero::pbf_writer writer(data);
  writer.add_uint32(kLayoutField, header.layout_version);
  writer.add_uint64(kClusterIdField, header.cluster_id);
  writer.add_int64(kGenerationField, header.generation);
  writer.add_int64(kCompactField, header.compact_revision);
  writer.add_int64(kFloorField, header.revision_floor);
  writer.add_int64(kLeaseClockField, header.lease_clock_ms);
  for (const Alarm& alarm : header.alarms) writer.add_bytes(kAlarmField, encode_alarm(alarm));
  for (const auto& listed : header.client_urls) {
    writer.add_bytes(kClientUrlField, encode(header.announced(listed.first)));
  }
  if (header.roster != Roster{}) writer.add_bytes(kRosterField, encode_roster(header.roster));
  if (header.lock_delay.length_ms != 0) {
    writer.add_int64(kDelaySinceField, header.lock_delay.since_ms);
    writer.add_int64(kDelayLengthField, header.lock_delay.length_ms);
  }
  if (header.floor_stamp.revision != 0) {
    writer.add_int64(kStampedFloorField, header.floor_stamp.revision);
    writer.add_int64(kFloorZxidField, header.floor_stamp.zxid);
    writer.add_int64(kFloorTimeField, header.floor_stamp.time_ms);
  }
  return data;
}

std::optional<Header> decode_header(std::string_view data) {
  Header header{.layout_version = 0};
  bool is_valid = true;
  const bool is_read = read_record(data, [&](protozero::pbf_reader& reader) {
    switch (reader.tag_and_type()) {
      case number_field(kLayoutField):
        header.layout_version = reader.get_uint32();
        return true;
      case number_field(kClusterIdField):
        header.cluster_id = reader.get_uint64();
        return true;
      case number_field(kGenerationField):
        header.generation = reader.get_int64();
        return true;
      case number_field(kCompactField):
        header.compact_revision = reader.get_int64();
        return true;
      case number_field(kFloorField):
        header.revision_floor = reader.get_int64();
        return true;
      case number_field(kLeaseClockField):
        header.lease_clock_ms = reader.get_int64();
        return true;
      case number_field(kStampedFloorField):
        header.floor_stamp.revision = reader.get_int64();
        return true;
      case number_field(kFloorZxidField):
        header.floor_stamp.zxid = reader.get_int64();
        return true;
      case number_field(kFloorTimeField):
        header.floor_stamp.time_ms = reader.get_int64();
        return true;
      case number_field(kDelaySinceField):
        header.lock_delay.since_ms = std::clamp<int64_t>(reader.get_int64(), 0, INT64_MAX / 2);
        return true;
      case number_field(kDelayLengthField):
        header.lock_delay.length_ms = std::clamp<int64_t>(reader.get_int64(), 0, INT64_MAX / 2);
        return true;
      case bytes_field(kAlarmField):
        if (!decode_alarm(next_bytes(reader), header.alarms.emplace_back())) is_valid = false;
        return true;
      case bytes_field(kRosterField): {
        const std::optional<Roster> roster = decode_roster(next_bytes(reader));
        is_valid = is_valid && roster;
        header.roster = roster.value_or(Roster{});
        return true;
      }
      case bytes_field(kClientUrlField):
        if (Member member; decode(next_bytes(reader), member) == Error::ok) header.announce(member);
        return true;
      default:
        return false;
    }
  });
  const auto is_revision = [](int64_t revision) { return revision >= 0 && revision <= kMaxRevision; };
  is_valid = is_valid && is_read && header.layout_version == kLayoutVersion && header.generation >= 0 &&
             is_revision(header.compact_revision) && is_revision(header.revision_floor) &&
             header.lease_clock_ms >= 0 && header.lease_clock_ms < INT64_MAX / 2;
  if (!is_valid) return std::nullopt;
  return header;
}

std::string encode_tombstone(const Tombstone& tombstone) {
  std::string data;
  protozero::pbf_writer writer(data);
  const auto& [key, end] = tombstone.range;
  if (tombstone.lease != 0) writer.add_int64(kRevokedLeaseField, tombstone.lease);
  if (!key.empty()) writer.add_bytes(kRangeKeyField, key.data(), key.size());
  if (!end.empty()) writer.add_bytes(kRangeEndField, end.data(), end.size());
  return data;
}

std::optional<Tombstone> decode_tombstone(std::string_view data) {
  if (data.empty() || data.front() == kPutMarker) return std::nullopt;
  Tombstone tombstone;
  const bool is_read = read_record(data, [&](protozero::pbf_reader& reader) {
    switch (reader.tag_and_type()) {
      case bytes_field(kRangeKeyField):
        tombstone.range.key = next_bytes(reader);
        return true;
      case bytes_field(kRangeEndField):
        tombstone.range.end = next_bytes(reader);
        return true;
      case number_field(kRevokedLeaseField):
        tombstone.lease = reader.get_int64();
        return true;
      default:
        return false;
    }
  });
  if (!is_read || (tombstone.lease == 0 && tombstone.range.key.empty())) return std::nullopt;
  return tombstone;
}

std::optional<KeyValue> decode_put(std::string_view data) {
  KeyValue kv;
  if (data.empty() || data.front() != kPutMarker || decode(data, kv) != Error::ok) return std::nullopt;
  // The index finds the key by its length alone.
  if (kv.key.empty() || kv.key.data() != data.data() + 1 + protozero::length_of_varint(kv.key.size())) {
    return std::nullopt;
  }
  return kv;
}

std::string encode_lease(const LeaseRecord& record) {
  std::string data;
  protozero::pbf_writer writer(data);
  writer.add_int64(1, record.ttl_s);
  writer.add_int64(2, record.expires_ms);
  if (record.is_final) writer.add_bool(kFinalLeaseField, true);
  return data;
}

std::optional<LeaseRecord> decode_lease(std::string_view data) {
  LeaseRecord record;
  const bool is_read = read_record(data, [&](protozero::pbf_reader& reader) {
    if (reader.tag_and_type() == number_field(kFinalLeaseField)) {
      record.is_final = reader.get_uint64() != 0;
      return true;
    }
    if (reader.tag_and_type() != number_field(1) && reader.tag_and_type() != number_field(2)) return false;
    int64_t& field = reader.tag() == 1 ? record.ttl_s : record.expires_ms;
    field = reader.get_int64();
    return true;
  });
  if (!is_read || record.ttl_s <= 0 || record.ttl_s > kMaxLeaseTtlS || record.expires_ms < 0) {
    return std::nullopt;
  }
  return record;
}

Paths::Paths(int64_t generation)
    : generation_(std::string(znode::kReservedRoot) + '/' + std::to_string(generation)),
      log_(generation_ + "/log"),
      leases_(generation_ + "/leases"),
      auth_(generation_ + "/auth") {}

std::string Paths::bucket(int64_t bucket) const {
  std::string path;
  path.reserve(log_.size() + 32);  // with room for the name of a change
  path.append(log_).push_back('/');
  append_hex(path, static_cast<uint64_t>(bucket));
  return path;
}

std::string Paths::change(Position position) const {
  std::string path = bucket(bucket_of(position));
  path.push_back('/');
  append_hex(path, static_cast<uint64_t>(revision_of(position)));
  path.push_back('.');
  append_hex(path, static_cast<uint64_t>(position & kMaxSub));
  return path;
}

std::string Paths::lease(int64_t id) const {
  std::string path = leases_ + '/';
  append_hex(path, static_cast<uint64_t>(id));
  return path;
}

std::optional<int64_t> parse_bucket(std::string_view name) {
  const auto bucket = parse_hex(name);
  if (!bucket || *bucket > static_cast<uint64_t>(bucket_of(kNever))) return std::nullopt;
  return static_cast<int64_t>(*bucket);
}

std::optional<Position> parse_change(std::string_view name) {
  const size_t dot = name.find('.');
  if (dot == std::string_view::npos) return std::nullopt;
  const auto revision = parse_hex(name.substr(0, dot));
  const auto sub = parse_hex(name.substr(dot + 1));
  if (!revision || !sub || *revision == 0 || *revision > kMaxRevision || *sub > kMaxSub) return std::nullopt;
  return position_of(static_cast<int64_t>(*revision), static_cast<int64_t>(*sub));
}

std::optional<int64_t> parse_lease(std::string_view name) {
  const auto id = parse_hex(name);
  if (!id || *id == 0) return std::nullopt;
  return static_cast<int64_t>(*id);
}

std::optional<Header> read_header(const znode::State& state) {
  const znode::NodeIndex root = znode::find_reserved_root(state.tree(), state.acls());
  if (root == znode::kNoNode) return std::nullopt;
  return decode_header(state.tree().data(root).view());
}

int64_t current_revision(const znode::State& state) {
  const std::optional<Header> header = read_header(state);
  if (!header) return 1;
  const znode::Tree& tree = state.tree();
  int64_t revision = std::max({int64_t{1}, header->revision_floor, header->compact_revision});
  const znode::NodeIndex log = tree.find(Paths(header->generation).log());
  if (log == znode::kNoNode) return revision;

  znode::NodeIndex newest = znode::kNoNode;
  int64_t highest = -1;
  for (auto node = tree.first_child(log); node != znode::kNoNode; node = tree.next_sibling(node)) {
    const int64_t bucket = parse_bucket(tree.name(node)).value_or(-1);
    if (bucket <= highest || tree.child_count(node) == 0) continue;
    highest = bucket;
    newest = node;
  }
  if (newest == znode::kNoNode) return revision;
  for (auto node = tree.first_child(newest); node != znode::kNoNode; node = tree.next_sibling(node)) {
    revision = std::max(revision, revision_of(parse_change(tree.name(node)).value_or(0)));
  }
  return revision;
}

}  // namespace paddock::etcd
