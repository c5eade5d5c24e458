#include "server/etcd/cluster.h"

#include <fmt/format.h>

#include "protocol/base/host_port.h"
#include "server/etcd/planner.h"
#include "server/etcd/stream_host.h"

namespace paddock::etcd {
namespace {

Member describe_member(ExtensionHost& host, ServerId id) {
  const ServiceOptions& options = host.options();
  const bool is_self = id == host.replica().server().self;
  Member member = is_self ? own_announcement(host) : host.store().header().announced(id.value);
  member.id = member_id_of(id);
  if (member.name.empty()) {
    const auto name = options.member_names.find(id.value);
    member.name = name == options.member_names.end() ? fmt::format("paddock-{}", id.value) : name->second;
  }
  return member;
}

}  // namespace

Member own_announcement(ExtensionHost& host) {
  const ServiceOptions& options = host.options();
  Member member{.id = static_cast<uint64_t>(host.replica().server().self.value), .name = options.name};
  if (!options.enabled || options.client_url.empty()) return member;
  member.client_urls = options.further_client_urls;
  member.client_urls.insert(member.client_urls.begin(), options.client_url);
  return member;
}

MemberListResponse member_list(ExtensionHost& host) {
  MemberListResponse response{host.response_header()};
  response.header.revision = 0;
  for (const auto& [id, server] : host.replica().membership().members) {
    Member& member = response.members.emplace_back(describe_member(host, id));
    member.is_learner = server.observer;
    for (const zab::Address& address : server.quorum) {
      member.peer_urls.push_back((host.options().has_peer_tls ? "https://" : "http://") +
                                 join_host_port(address.host, address.port));
    }
  }
  if (response.members.empty())
    response.members.push_back(describe_member(host, host.replica().server().self));
  const zab::Membership& membership = host.replica().membership();
  if (membership.version == 0 && !host.options().lone_peer_url.empty())
    response.members.front().peer_urls = {host.options().lone_peer_url};
  const Header& header = host.store().header();
  for (const auto& [id, joining] : header.roster.joining) {
    if (membership.members.contains(id)) continue;
    // Tools recognize a member that has not started by its empty name.
    Member& member = response.members.emplace_back(
        header.client_urls.contains(id.value) ? describe_member(host, id) : Member{member_id_of(id)});
    member.peer_urls = joining.peer_urls;
    member.is_learner = joining.is_learner;
  }
  return response;
}

MemberRole own_role(ExtensionHost& host) {
  const replica::FrontEndHost& replica = host.replica();
  const MemberRole role = host.store().header().roster.role_of(replica.server().self, replica.membership());
  const bool is_known =
      role == MemberRole::voter || (host.options().member_changes && host.store().is_ready());
  return is_known ? role : MemberRole::non_voter;
}

zab::MemberDirectory member_directory(const replica::FrontEndHost& host) {
  const replica::ServerState& server = host.server();
  zab::MemberDirectory directory{
      host.membership(), {}, host.state().last_applied(), server.has_leader, server.is_leader};
  const Header header = read_header(host.state()).value_or(Header{});
  for (const auto& [id, joining] : header.roster.joining) {
    if (!directory.committed.members.contains(id)) directory.joining.members[id] = joining.server;
  }
  return directory;
}

std::vector<AlarmMember> active_alarms(ExtensionHost& host) {
  const Header& header = host.store().header();
  std::vector<AlarmMember> alarms(header.alarms.begin(), header.alarms.end());
  const std::optional<ServerId> full = host.replica().server().full_disk;
  if (full && !header.has_alarm(AlarmType::no_space))
    alarms.push_back({member_id_of(*full), AlarmType::no_space});
  return alarms;
}

StatusResponse server_status(ExtensionHost& host) {
  const replica::ServerState& server = host.replica().server();
  const Store& store = host.store();
  StatusResponse status{host.response_header(), std::string(kServerVersion)};
  if (!store.is_ready()) {
    status.header.revision = current_revision(host.replica().state());
    if (const auto stored = read_header(host.replica().state()))
      status.header.cluster_id = stored->cluster_id;
  }
  status.storage_version = kClusterVersion;
  status.db_size = status.db_size_in_use = store.size_bytes();
  status.db_size_quota = host.options().quota_bytes;
  status.leader = server.has_leader ? member_id_of(server.leader) : 0;
  status.raft_term = status.header.raft_term;
  status.raft_index = status.raft_applied_index =
      static_cast<uint64_t>(host.replica().state().last_applied().value);
  status.is_learner = own_role(host) != MemberRole::voter;
  if (!server.has_leader) status.errors.emplace_back(text_of(Error::no_leader));
  if (has_foreign_leader(server)) status.errors.push_back(unsupported_leader().message);
  if (!store.problem().empty()) status.errors.push_back(store.problem());
  for (const AlarmMember& raised : active_alarms(host)) {
    status.errors.push_back(fmt::format("memberID:{} alarm:{}", raised.member_id,
                                        raised.alarm == AlarmType::no_space ? "NOSPACE" : "CORRUPT"));
  }
  return status;
}

Outcome probe_error(ExtensionHost& host, const ProbeRequest& probe) {
  const Header& header = host.store().header();
  const bool is_full = header.has_alarm(AlarmType::no_space) || host.replica().server().full_disk;
  if (!probe.ignore_no_space && is_full) return {Error::no_space};
  if (!probe.ignore_corrupt && header.has_alarm(AlarmType::corrupt)) return {Error::corrupt};
  const MemberRole role = own_role(host);
  const replica::ServerState& server = host.replica().server();
  if (probe.requires_vote && role != MemberRole::voter) return {Error::not_supported_for_learner};
  if (server.is_unverified && (probe.requires_vote || !probe.serializable)) {
    return {Error::not_supported_for_learner,
            "a peer does not find this member at its peer URL yet; wait for DNS, or check the record"};
  }
  if (probe.serializable) return {Error::ok};
  if (!server.has_leader) return {Error::no_leader};
  if (role == MemberRole::future_voter) return {Error::not_supported_for_learner};
  if (role == MemberRole::leaving || role == MemberRole::removed) return {Error::stopped};
  return {server.is_drained ? Error::stopped : Error::ok};
}

std::string_view unimplemented_text(Method method) {
  switch (method) {
    case Method::member_add:
    case Method::member_remove:
    case Method::member_update:
    case Method::member_promote:
      return "member changes need an open peer port, and with a zoo.cfg they need "
             "paddock.etcd.memberChanges=true; "
             "otherwise use `paddock reconfig`";
    case Method::hash:
      return "Paddock has no database file to hash; use `etcdctl endpoint hashkv` or `paddock health`";
    case Method::downgrade:
      return "Paddock needs no downgrade procedure; use `paddock drain` and restart each server with the "
             "earlier "
             "version";
    default:
      return method >= Method::auth_enable && method <= Method::resign
                 ? "Paddock does not implement this method"
                 : "";
  }
}

}  // namespace paddock::etcd
