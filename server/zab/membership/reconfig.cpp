#include "server/zab/membership/reconfig.h"

#include <algorithm>
#include <map>
#include <vector>

#include "protocol/base/text.h"
#include "protocol/jute/codec.h"
#include "protocol/membership/membership_lines.h"
#include "protocol/txn/txn.h"

namespace paddock::zab {
namespace {

// Many servers can have the same loopback or wildcard address.
bool names_one_machine(const std::string& host) {
  return host != "localhost" && host != "0.0.0.0" && host != "::" && host != "::1" &&
         !host.starts_with("127.");
}

std::vector<Address> addresses_of(const Member& member) {
  std::vector<Address> all = member.quorum;
  all.insert(all.end(), member.election.begin(), member.election.end());
  if (member.client) all.push_back(*member.client);
  if (member.secure_client) all.push_back(*member.secure_client);
  return all;
}

// The addresses of all members. A request can name tens of thousands, too many to compare each with each.
class UsedAddresses {
 public:
  void add(const Member& member) {
    for (const Address& address : addresses_of(member)) ++uses_[{address.host, address.port}];
  }
  void remove(const Member& member) {
    for (const Address& address : addresses_of(member)) --uses_[{address.host, address.port}];
  }
  bool has_one_of(const Member& member) const {
    return std::ranges::any_of(addresses_of(member), [this](const Address& address) {
      const auto found = uses_.find({address.host, address.port});
      return found != uses_.end() && found->second > 0 && names_one_machine(address.host);
    });
  }

 private:
  std::map<std::pair<std::string, int32_t>, size_t> uses_;
};

ErrorCode remove_all(Membership& membership, std::string_view leaving) {
  for (const std::string_view part : parts_of(leaving, ',')) {
    const auto id = parse_number(part);
    if (!id) return ErrorCode::marshalling_error;
    membership.members.erase(ServerId{*id});
  }
  return ErrorCode::ok;
}

ErrorCode add(Membership& membership, UsedAddresses& used, std::string_view joiner, bool needs_client_port) {
  const std::vector<std::string_view> sides = parts_of(joiner, '=');
  if (sides.size() != 2) return ErrorCode::bad_arguments;
  const size_t dot = sides[0].rfind('.');
  const auto id = parse_number(dot == std::string_view::npos ? sides[0] : sides[0].substr(dot + 1));
  if (!id) return ErrorCode::marshalling_error;
  auto member = parse_server_line(ServerId{*id}, sides[1]);
  if (!member) return ErrorCode::bad_arguments;
  if (needs_client_port && !member->client && !member->secure_client) return ErrorCode::bad_arguments;
  if (const auto former = membership.members.find(member->id); former != membership.members.end())
    used.remove(former->second);
  if (used.has_one_of(*member)) return ErrorCode::bad_arguments;
  used.add(*member);
  membership.members[member->id] = std::move(*member);
  return ErrorCode::ok;
}

// A configuration with groups can only be replaced as a whole.
ErrorCode change(Membership& membership, const ReconfigRequest& request) {
  if (membership.hierarchical) return ErrorCode::bad_arguments;
  // ZooKeeper always requires a client port. In an ensemble with only TLS, that forces a line with ";;",
  // which its clients before 3.10 cannot parse.
  const bool needs_client_port = std::ranges::any_of(
      membership.members, [](const auto& each) { return each.second.client.has_value(); });
  if (request.leaving) {
    if (const ErrorCode err = remove_all(membership, *request.leaving); err != ErrorCode::ok) return err;
  }
  if (!request.joining) return ErrorCode::ok;
  UsedAddresses used;
  for (const auto& [id, member] : membership.members) used.add(member);
  for (const std::string_view joiner : parts_of(*request.joining, ',')) {
    const ErrorCode err = add(membership, used, joiner, needs_client_port);
    if (err != ErrorCode::ok) return err;
  }
  return ErrorCode::ok;
}

ErrorCode replace(Membership& membership, std::string text, bool standalone_enabled) {
  std::replace(text.begin(), text.end(), ',', '\n');
  auto members = parse_membership(text);
  if (!members) return ErrorCode::bad_arguments;
  membership = std::move(*members);
  // ZooKeeper throws in these cases, so they are not bad_arguments.
  const size_t voters = membership.voter_count();
  const bool observers = membership.members.size() > voters;
  if (voters == 0 && (!standalone_enabled || observers)) return ErrorCode::marshalling_error;
  if (voters == 1 && standalone_enabled && observers) return ErrorCode::marshalling_error;
  return ErrorCode::ok;
}

bool is_reconfig(std::string_view txn) {
  constexpr size_t kTypeAt = 8 + 4 + 8 + 8;
  if (txn.size() < kTypeAt + 4) return false;
  const auto type = jute::decoded<int32_t>(txn.substr(kTypeAt, 4));
  return type == static_cast<int32_t>(client::OpCode::reconfig);
}

Result<Membership> read_reconfig(std::string_view txn) {
  const auto decoded = txn::decode_txn(txn);
  if (!decoded) return decoded.fault();
  const auto* set = std::get_if<txn::SetDataTxn>(&decoded->body);
  if (!set) return make_fault("a reconfiguration without members");
  return parse_membership(set->data.view());
}

}  // namespace

ReconfigPlan plan_membership(const Membership& current, const ReconfigRequest& request,
                             bool standalone_enabled, Zxid zxid) {
  ReconfigPlan plan{ErrorCode::ok, current};
  plan.err = request.new_members ? replace(plan.membership, *request.new_members, standalone_enabled)
                                 : change(plan.membership, request);
  if (plan.err != ErrorCode::ok) return plan;
  for (const auto& [id, member] : plan.membership.members) {
    if (!current.members.contains(id) && !check_server_id(id)) plan.err = ErrorCode::bad_arguments;
  }
  plan.membership.version = zxid.value;
  if (plan.membership.voter_count() < (standalone_enabled ? 2u : 1u)) plan.err = ErrorCode::bad_arguments;
  return plan;
}

std::optional<Membership> membership_in(std::string_view txn) {
  if (!is_reconfig(txn)) return std::nullopt;
  auto membership = read_reconfig(txn);
  if (!membership) return std::nullopt;
  return std::move(*membership);
}

Status check_membership_in(std::string_view txn) {
  if (!is_reconfig(txn)) return ok_status();
  const auto membership = read_reconfig(txn);
  return membership ? ok_status() : Status(membership.fault());
}

}  // namespace paddock::zab
