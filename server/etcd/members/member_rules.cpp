#include "server/etcd/members/member_rules.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "protocol/base/host_port.h"
#include "protocol/config/urls.h"
#include "protocol/membership/member_directory.h"
#include "server/etcd/planner.h"

namespace paddock::etcd {
namespace {

// These bound the header and the configuration.
constexpr size_t kMaxPeerUrls = 8;
constexpr size_t kMaxPeerUrlBytes = 300;
constexpr size_t kMaxJoiningMembers = 32;

bool is_majority_of(size_t part, size_t all) {
  return part > all / 2;
}

}  // namespace

MemberRules::MemberRules(const replica::FrontEndHost& host, const ServiceOptions& options, Header header,
                         Zxid probe)
    : options_(options),
      membership_(host.membership()),
      self_(host.server().self),
      header_(std::move(header)),
      connected_{self_},
      active_{self_} {
  std::set<ServerId>& supporting = header_.roster.supporting;
  supporting.insert(self_);
  for (const replica::ConnectedServer& server : host.connected_servers()) {
    connected_.insert(server.id);
    if (server.acknowledged >= probe) active_.insert(server.id);
    if (server.has_member_changes) {
      supporting.insert(server.id);
    } else {
      supporting.erase(server.id);
    }
  }
  reconcile();
}

void MemberRules::reconcile() {
  Roster& roster = header_.roster;
  for (const auto& [id, member] : membership_.members) {
    roster.joining.erase(id);
    roster.removed.erase(
        id);  // a restore into a new cluster, or `paddock reconfig`, has assigned the id again
  }
  for (const ServerId id : std::set(roster.leaving)) {
    if (!membership_.members.contains(id)) roster.mark_removed(id);
  }
  for (auto& [id, member] : roster.joining) member.has_moved = member.has_moved && connected_.contains(id);
  std::erase_if(roster.supporting, [&](ServerId id) {
    return !membership_.members.contains(id) && !roster.joining.contains(id);
  });
  const auto is_removed = [&](const auto& entry) { return roster.removed.contains(ServerId{entry.first}); };
  std::erase_if(header_.client_urls, is_removed);
  std::erase_if(header_.member_details, is_removed);
}

std::optional<ServerId> MemberRules::find(uint64_t member) const {
  const ServerId id = server_of_member(member);
  const bool exists = membership_.members.contains(id) || header_.roster.joining.contains(id);
  return exists ? std::optional(id) : std::nullopt;
}

// A session id holds only the low byte of its server's id, so that byte must be unique too.
std::optional<ServerId> MemberRules::unused_id() const {
  constexpr int64_t kLowByte = 0xff;
  std::set<ServerId> used = connected_;
  for (const auto& entry : membership_.members) used.insert(entry.first);
  for (const auto& entry : header_.roster.joining) used.insert(entry.first);
  std::set<int64_t> low_bytes{0, kLowByte};
  for (const ServerId id : used) low_bytes.insert(id.value & kLowByte);
  for (const auto& entry : header_.client_urls) used.insert(ServerId{entry.first});
  if (!header_.roster.removed.empty()) used.insert(*header_.roster.removed.rbegin());
  const int64_t highest = std::max<int64_t>(used.rbegin()->value, 0);
  if (highest > INT32_MAX) return std::nullopt;
  for (int64_t id = highest + 1; id <= highest + 1 + kLowByte; ++id) {
    if (!low_bytes.contains(id & kLowByte)) return ServerId{id};
  }
  return std::nullopt;
}

bool MemberRules::is_supported(bool is_repair) const {
  return !membership_.hierarchical && std::ranges::all_of(membership_.members, [&](const auto& entry) {
    return header_.roster.supporting.contains(entry.first) ||
           (is_repair && !connected_.contains(entry.first));
  });
}

bool MemberRules::has_started(ServerId server) const {
  return connected_.contains(server) || header_.client_urls.contains(server.value);
}

// etcd's checks. They also make an operator remove a dead member before adding its replacement.
Error MemberRules::check_room_for(bool is_learner) const {
  size_t learners = 0;
  size_t listed = 0;
  size_t started = 0;
  size_t active = 0;
  for (const auto& [id, member] : membership_.members) {
    if (member.observer) continue;
    ++listed;
    if (has_started(id)) ++started;
    if (active_.contains(id)) ++active;
  }
  const size_t voters = listed;
  for (const auto& [id, member] : header_.roster.joining) {
    ++(member.is_learner ? learners : listed);
    if (!member.is_learner && has_started(id)) ++started;
  }
  if (is_learner && learners >= options_.max_learners) return Error::too_many_learners;
  if (header_.roster.joining.size() >= kMaxJoiningMembers)
    return is_learner ? Error::too_many_learners : Error::not_enough_started_members;
  if (!options_.strict_reconfig_check) return Error::ok;
  if (!is_learner && listed > 1 && !is_majority_of(started, listed + 1))
    return Error::not_enough_started_members;
  return voters == 1 || is_majority_of(active, voters + 1) ? Error::ok : Error::unhealthy_cluster;
}

// A peer URL has no election port, so every member gets the distance between the leader's own two ports.
Error MemberRules::set_addresses(const std::vector<std::string>& urls, zab::Member& server) const {
  if (urls.empty() || urls.size() > kMaxPeerUrls) return Error::invalid_member_urls;
  const zab::Member& own = membership_.members.at(self_);
  const int32_t offset =
      std::clamp<int32_t>(std::abs(own.election.front().port - own.quorum.front().port), 1, INT16_MAX);
  server.quorum.clear();
  server.election.clear();
  for (const std::string& text : std::set(urls.begin(), urls.end())) {
    const auto url = config::parse_url(text);
    if (!url || url->port == 0 || text.size() > kMaxPeerUrlBytes || text.ends_with('/'))
      return Error::invalid_member_urls;
    const zab::Address address{is_wildcard_host(url->host) ? "127.0.0.1" : url->host, url->port};
    if (zab::have_common_address({address}, server.quorum)) return Error::invalid_member_urls;
    server.quorum.push_back(address);
    server.election.push_back(zab::election_address_at(address, offset));
  }
  const auto collides = [&](const zab::Member& other) {
    return other.id != server.id && (zab::have_common_address(server.quorum, other.quorum) ||
                                     zab::have_common_address(server.quorum, other.election) ||
                                     zab::have_common_address(server.election, other.quorum));
  };
  const bool is_taken =
      std::ranges::any_of(membership_.members, [&](const auto& entry) { return collides(entry.second); }) ||
      std::ranges::any_of(header_.roster.joining,
                          [&](const auto& entry) { return collides(entry.second.server); });
  return is_taken ? Error::peer_urls_exist : Error::ok;
}

MemberStep MemberRules::add(const MemberAddRequest& request) const {
  const std::optional<ServerId> id = unused_id();
  if (!id) return Error::too_many_requests;
  JoiningMember member{.peer_urls = request.peer_urls, .is_learner = request.is_learner};
  member.server.id = *id;
  // The URLs come first, because installers take "already exists" as the success of an earlier attempt.
  if (const Error error = set_addresses(request.peer_urls, member.server); error != Error::ok) return error;
  if (const Error error = check_room_for(request.is_learner); error != Error::ok) return error;
  if (!is_supported()) return Error::member_changes_unsupported;
  Header header = header_;
  header.roster.joining[*id] = std::move(member);
  return header;
}

MemberStep MemberRules::promote(uint64_t member, bool is_requested) const {
  const std::optional<ServerId> id = find(member);
  if (!id) return Error::member_not_found;
  const auto joining = header_.roster.joining.find(*id);
  if (joining == header_.roster.joining.end() || joining->second.is_learner != is_requested)
    return Error::member_not_learner;
  // A member announces its client URL when it has loaded the keyspace.
  if (!active_.contains(*id) || !header_.client_urls.contains(id->value) || joining->second.has_moved)
    return Error::learner_not_ready;
  if (!is_supported() || !header_.roster.supporting.contains(*id)) return Error::member_changes_unsupported;
  zab::Membership next = membership_;
  next.members[*id] = joining->second.server;
  if (!next.is_quorum(active_)) return Error::unhealthy_cluster;
  return next;
}

MemberStep MemberRules::remove(uint64_t member) const {
  const std::optional<ServerId> id = find(member);
  if (!id) return Error::member_not_found;
  Header header = header_;
  if (header.roster.joining.contains(*id)) {
    header.roster.mark_removed(*id);
    return header;
  }
  zab::Membership next = membership_;
  next.members.erase(*id);
  std::set<ServerId> started;
  for (const auto& entry : next.members) {
    if (has_started(entry.first)) started.insert(entry.first);
  }
  if (next.voter_count() == 0 || !next.is_quorum(started)) return Error::not_enough_started_members;
  if (!next.is_quorum(active_)) return Error::unhealthy_cluster;
  if (!is_supported(!connected_.contains(*id))) return Error::member_changes_unsupported;
  if (header.roster.leaving.insert(*id).second) return header;
  return next;
}

MemberStep MemberRules::update(const MemberUpdateRequest& request) const {
  const std::optional<ServerId> id = find(request.id);
  if (!id) return Error::member_not_found;
  if (header_.roster.joining.contains(*id)) {
    Header header = header_;
    JoiningMember& member = header.roster.joining[*id];
    const zab::Member before = member.server;
    if (const Error error = set_addresses(request.peer_urls, member.server); error != Error::ok) return error;
    member.peer_urls = request.peer_urls;
    member.has_moved = member.has_moved || (member.server != before && connected_.contains(*id));
    return header;
  }
  zab::Membership next = membership_;
  if (const Error error = set_addresses(request.peer_urls, next.members[*id]); error != Error::ok)
    return error;
  // TLS is a setting of the whole cluster, which a configuration cannot change.
  for (const std::string& text : request.peer_urls) {
    if (config::parse_url(text)->has_tls != options_.has_peer_tls) return Error::invalid_member_urls;
  }
  if (next.members[*id].quorum == membership_.members.at(*id).quorum) return Error::ok;
  if (!is_supported()) return Error::member_changes_unsupported;
  // The new address may be wrong, so the others must be able to correct it. Fewer than three voters never
  // are.
  std::set<ServerId> remaining = active_;
  if (options_.strict_reconfig_check && next.voter_count() > 2) remaining.erase(*id);
  if (!next.is_quorum(remaining)) return Error::unhealthy_cluster;
  return next;
}

}  // namespace paddock::etcd
