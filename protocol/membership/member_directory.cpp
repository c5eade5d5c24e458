#include "protocol/membership/member_directory.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "protocol/base/host_port.h"
#include "protocol/base/text.h"
#include "protocol/membership/membership_lines.h"

namespace paddock::zab {
namespace {

// It cannot occur in a configuration. A later version may append fields.
constexpr char kDirectorySeparator = '\x1e';

std::string comparable_host(const Address& address) {
  const std::string host = to_lower(address.host);
  return host == "localhost" ? "127.0.0.1" : host;
}

bool has_wildcard_host(const Member& member) {
  return std::ranges::any_of(member.quorum, [](const Address& each) { return is_wildcard_host(each.host); });
}

}  // namespace

bool have_common_address(const std::vector<Address>& left, const std::vector<Address>& right) {
  const auto is_same = [](const Address& a, const Address& b) {
    return a.port == b.port && comparable_host(a) == comparable_host(b);
  };
  return std::ranges::find_first_of(left, right, is_same) != left.end();
}

bool may_have_host(const Member& member, std::string_view host) {
  const std::string wanted = comparable_host({std::string(host), 0});
  const auto is_wanted = [&](const Address& each) { return comparable_host(each) == wanted; };
  return has_wildcard_host(member) || std::ranges::any_of(member.quorum, is_wanted);
}

bool have_unrelated_hosts(const Membership& left, const Membership& right) {
  bool differ = false;
  for (const auto& one : left.members) {
    const auto is_shared = [&](const Address& each) { return may_have_host(one.second, each.host); };
    for (const auto& [id, other] : right.members) {
      if (has_wildcard_host(one.second) || has_wildcard_host(other)) continue;
      if (std::ranges::any_of(other.quorum, is_shared)) return false;
      differ = differ || id == one.first;
    }
  }
  return differ;
}

const Member* MemberDirectory::find(const std::vector<Address>& addresses) const {
  for (const Membership* group : {&committed, &joining}) {
    for (const auto& [id, member] : group->members) {
      if (have_common_address(member.quorum, addresses)) return &member;
    }
  }
  return nullptr;
}

Address election_address_at(const Address& quorum, int32_t offset) {
  return {quorum.host, quorum.port + offset > UINT16_MAX ? quorum.port - offset : quorum.port + offset};
}

std::string server_line_of(const Member& member) {
  const std::string text = Membership{{{member.id, member}}}.to_text();
  const size_t begin = text.find('=') + 1;
  return text.substr(begin, text.find('\n') - begin);
}

std::string encode_directory(const MemberDirectory& directory) {
  return fmt::format("{1}{0}{2:d}{0}{3:d}{0}{4}{0}{5}", kDirectorySeparator, directory.applied.value,
                     directory.has_leader, directory.is_leader, directory.committed.to_text(),
                     directory.joining.to_text());
}

std::optional<MemberDirectory> decode_directory(std::string_view text) {
  const std::vector<std::string_view> fields = split(text, kDirectorySeparator);
  if (fields.size() < 5) return std::nullopt;
  const auto applied = parse_number(fields[0]);
  auto committed = parse_membership(fields[3]);
  auto joining = parse_membership(fields[4]);
  if (!applied || !committed || !joining || committed->voter_count() == 0) return std::nullopt;
  return MemberDirectory{std::move(*committed), std::move(*joining), Zxid{*applied}, fields[1] == "1",
                         fields[2] == "1"};
}

}  // namespace paddock::zab
