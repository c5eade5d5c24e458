#include "server/etcd/members/roster.h"

#include <protozero/pbf_reader.hpp>
#include <protozero/pbf_writer.hpp>
#include <utility>

#include "protocol/membership/member_directory.h"
#include "protocol/membership/membership_lines.h"

namespace paddock::etcd {
namespace {

// It bounds the header. A server whose id has been dropped still gets no vote.
constexpr size_t kMaxRemovedIds = 4096;

enum RosterField : uint32_t { kJoiningField = 1, kLeavingField, kRemovedField, kSupportingField };
enum JoiningField : uint32_t {
  kJoiningIdField = 1,
  kJoiningLineField,
  kJoiningUrlField,
  kJoiningLearnerField,
  kJoiningMovedField,
};

bool is_number_at(const protozero::pbf_reader& reader, uint32_t field) {
  return reader.tag() == field && reader.has_wire_type(protozero::pbf_wire_type::varint);
}

bool is_text_at(const protozero::pbf_reader& reader, uint32_t field) {
  return reader.tag() == field && reader.has_wire_type(protozero::pbf_wire_type::length_delimited);
}

bool read_joining(protozero::pbf_reader reader, Roster& roster) {
  JoiningMember member;
  ServerId id;
  std::string line;
  while (reader.next()) {
    if (is_number_at(reader, kJoiningIdField)) {
      id = ServerId{reader.get_int64()};
    } else if (is_text_at(reader, kJoiningLineField)) {
      line = reader.get_string();
    } else if (is_text_at(reader, kJoiningUrlField)) {
      member.peer_urls.push_back(reader.get_string());
    } else if (is_number_at(reader, kJoiningLearnerField)) {
      member.is_learner = reader.get_uint64() != 0;
    } else if (is_number_at(reader, kJoiningMovedField)) {
      member.has_moved = reader.get_uint64() != 0;
    } else {
      reader.skip();
    }
  }
  auto server = zab::parse_server_line(id, line);
  if (!server) return false;
  member.server = std::move(*server);
  roster.joining[id] = std::move(member);
  return true;
}

}  // namespace

MemberRole Roster::role_of(ServerId server, const zab::Membership& membership) const {
  if (membership.members.empty() || membership.is_voter(server)) return MemberRole::voter;
  if (membership.is_observer(server)) return MemberRole::non_voter;
  if (removed.contains(server)) return MemberRole::removed;
  if (leaving.contains(server)) return MemberRole::leaving;
  const auto found = joining.find(server);
  if (found == joining.end()) return MemberRole::non_voter;
  return found->second.is_learner ? MemberRole::learner : MemberRole::future_voter;
}

void Roster::mark_removed(ServerId server) {
  joining.erase(server);
  leaving.erase(server);
  supporting.erase(server);
  if (removed.size() >= kMaxRemovedIds) removed.erase(removed.begin());
  removed.insert(server);
}

std::string encode_roster(const Roster& roster) {
  std::string data;
  protozero::pbf_writer writer(data);
  for (const auto& [id, member] : roster.joining) {
    protozero::pbf_writer record(writer, kJoiningField);
    record.add_int64(kJoiningIdField, id.value);
    record.add_string(kJoiningLineField, zab::server_line_of(member.server));
    for (const std::string& url : member.peer_urls) record.add_string(kJoiningUrlField, url);
    record.add_bool(kJoiningLearnerField, member.is_learner);
    record.add_bool(kJoiningMovedField, member.has_moved);
  }
  for (const ServerId id : roster.leaving) writer.add_int64(kLeavingField, id.value);
  for (const ServerId id : roster.removed) writer.add_int64(kRemovedField, id.value);
  for (const ServerId id : roster.supporting) writer.add_int64(kSupportingField, id.value);
  return data;
}

std::optional<Roster> decode_roster(std::string_view data) {
  Roster roster;
  try {
    protozero::pbf_reader reader(data.data(), data.size());
    while (reader.next()) {
      if (is_text_at(reader, kJoiningField)) {
        if (!read_joining(reader.get_message(), roster)) return std::nullopt;
      } else if (is_number_at(reader, kLeavingField)) {
        roster.leaving.insert(ServerId{reader.get_int64()});
      } else if (is_number_at(reader, kRemovedField)) {
        roster.removed.insert(ServerId{reader.get_int64()});
      } else if (is_number_at(reader, kSupportingField)) {
        roster.supporting.insert(ServerId{reader.get_int64()});
      } else {
        reader.skip();
      }
    }
  } catch (const protozero::exception&) {
    return std::nullopt;
  }
  return roster;
}

}  // namespace paddock::etcd
