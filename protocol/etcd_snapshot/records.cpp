#include "protocol/etcd_snapshot/records.h"

#include <algorithm>
#include <protozero/pbf_reader.hpp>
#include <protozero/pbf_writer.hpp>

namespace paddock::etcd_snapshot {
namespace {

using protozero::pbf_reader;

constexpr uint32_t number_field(uint32_t tag) {
  return protozero::tag_and_type(tag, protozero::pbf_wire_type::varint);
}

constexpr uint32_t bytes_field(uint32_t tag) {
  return protozero::tag_and_type(tag, protozero::pbf_wire_type::length_delimited);
}

std::string_view bytes_of(pbf_reader& reader) {
  const protozero::data_view view = reader.get_view();
  return {view.data(), view.size()};
}

// `read_field` consumes the current field of its reader.
template <class Record, class ReadField>
std::optional<Record> decode_record(std::string_view bytes, ReadField read_field) {
  Record record{};
  try {
    for (pbf_reader reader(bytes.data(), bytes.size()); reader.next();) read_field(reader, record);
  } catch (const protozero::exception&) {
    return std::nullopt;
  }
  return record;
}

bool read_no_password(pbf_reader options) {
  bool no_password = false;
  while (options.next(1, protozero::pbf_wire_type::varint)) no_password = options.get_uint64() != 0;
  return no_password;
}

StoredPermission read_permission(pbf_reader reader) {
  StoredPermission permission;
  while (reader.next()) {
    switch (reader.tag_and_type()) {
      case number_field(1):
        permission.type = reader.get_enum();
        break;
      case bytes_field(2):
        permission.key = bytes_of(reader);
        break;
      case bytes_field(3):
        permission.range_end = bytes_of(reader);
        break;
      default:
        reader.skip();
    }
  }
  return permission;
}

}  // namespace

std::optional<StoredVersion> decode_version(std::string_view bytes) {
  return decode_record<StoredVersion>(bytes, [](pbf_reader& reader, StoredVersion& version) {
    switch (reader.tag_and_type()) {
      case bytes_field(1):
        version.key = bytes_of(reader);
        break;
      case number_field(2):
        version.create_revision = reader.get_int64();
        break;
      case number_field(3):
        version.mod_revision = reader.get_int64();
        break;
      case number_field(4):
        version.version = reader.get_int64();
        break;
      case bytes_field(5):
        version.value = bytes_of(reader);
        break;
      case number_field(6):
        version.lease = reader.get_int64();
        break;
      default:
        reader.skip();
    }
  });
}

std::optional<StoredLease> decode_lease(std::string_view bytes) {
  return decode_record<StoredLease>(bytes, [](pbf_reader& reader, StoredLease& lease) {
    switch (reader.tag_and_type()) {
      case number_field(1):
        lease.id = reader.get_int64();
        break;
      case number_field(2):
        lease.ttl = reader.get_int64();
        break;
      case number_field(3):
        lease.remaining = reader.get_int64();
        break;
      default:
        reader.skip();
    }
  });
}

std::optional<StoredUser> decode_user(std::string_view bytes) {
  auto decoded = decode_record<StoredUser>(bytes, [](pbf_reader& reader, StoredUser& user) {
    switch (reader.tag_and_type()) {
      case bytes_field(1):
        user.name = bytes_of(reader);
        break;
      case bytes_field(2):
        user.password_hash = bytes_of(reader);
        break;
      case bytes_field(3):
        user.roles.emplace_back(bytes_of(reader));
        break;
      case bytes_field(4):
        user.no_password = read_no_password(reader.get_message());
        break;
      default:
        reader.skip();
    }
  });
  if (!decoded || decoded->name.empty()) return std::nullopt;
  std::vector<std::string>& roles = decoded->roles;
  std::sort(roles.begin(), roles.end());
  roles.erase(std::unique(roles.begin(), roles.end()), roles.end());
  return decoded;
}

// Early releases of etcd 3.4 accepted a role without a name.
std::optional<StoredRole> decode_role(std::string_view bytes) {
  return decode_record<StoredRole>(bytes, [](pbf_reader& reader, StoredRole& role) {
    switch (reader.tag_and_type()) {
      case bytes_field(1):
        role.name = bytes_of(reader);
        break;
      case bytes_field(2):
        role.permissions.push_back(read_permission(reader.get_message()));
        break;
      default:
        reader.skip();
    }
  });
}

bool is_corruption_alarm(std::string_view bytes) {
  constexpr int32_t kCorrupt = 2;
  return decode_record<int32_t>(bytes, [](pbf_reader& reader, int32_t& alarm) {
           if (reader.tag_and_type() != number_field(2)) return reader.skip();
           alarm = reader.get_enum();
         }) == kCorrupt;
}

std::string encode(const StoredVersion& version) {
  std::string bytes;
  protozero::pbf_writer writer(bytes);
  writer.add_bytes(1, version.key.data(), version.key.size());
  if (version.create_revision != 0) writer.add_int64(2, version.create_revision);
  if (version.mod_revision != 0) writer.add_int64(3, version.mod_revision);
  if (version.version != 0) writer.add_int64(4, version.version);
  if (!version.value.empty()) writer.add_bytes(5, version.value.data(), version.value.size());
  if (version.lease != 0) writer.add_int64(6, version.lease);
  return bytes;
}

std::string encode(const StoredLease& lease) {
  std::string bytes;
  protozero::pbf_writer writer(bytes);
  writer.add_int64(1, lease.id);
  writer.add_int64(2, lease.ttl);
  if (lease.remaining != 0) writer.add_int64(3, lease.remaining);
  return bytes;
}

std::string encode(const StoredUser& user) {
  std::string bytes;
  protozero::pbf_writer writer(bytes);
  writer.add_bytes(1, user.name);
  writer.add_bytes(2, user.password_hash);
  for (const std::string& role : user.roles) writer.add_bytes(3, role);
  if (user.no_password) protozero::pbf_writer(writer, 4).add_bool(1, true);
  return bytes;
}

std::string encode(const StoredRole& role) {
  std::string bytes;
  protozero::pbf_writer writer(bytes);
  writer.add_bytes(1, role.name);
  for (const StoredPermission& permission : role.permissions) {
    protozero::pbf_writer nested(writer, 2);
    nested.add_enum(1, permission.type);
    nested.add_bytes(2, permission.key);
    nested.add_bytes(3, permission.range_end);
  }
  return bytes;
}

}  // namespace paddock::etcd_snapshot
