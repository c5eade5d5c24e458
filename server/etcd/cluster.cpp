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
  if (is_self && !options.lone_peer_url.empty()) member.peer_urls = {options.lone_peer_url};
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
  return response;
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
  status.is_learner = host.replica().membership().is_observer(server.self);
  if (!server.has_leader) status.errors.emplace_back(text_of(Error::no_leader));
  if (has_foreign_leader(server)) status.errors.push_back(unsupported_leader().message);
  if (!store.problem().empty()) status.errors.push_back(store.problem());
  for (const AlarmMember& raised : store.header().alarms) {
    status.errors.push_back(fmt::format("memberID:{} alarm:{}", raised.member_id,
                                        raised.alarm == AlarmType::no_space ? "NOSPACE" : "CORRUPT"));
  }
  return status;
}

Error probe_error(ExtensionHost& host, const ProbeRequest& probe) {
  const Header& header = host.store().header();
  if (!probe.ignore_no_space && header.has_alarm(AlarmType::no_space)) return Error::no_space;
  if (!probe.ignore_corrupt && header.has_alarm(AlarmType::corrupt)) return Error::corrupt;
  if (probe.serializable) return Error::ok;
  const replica::ServerState& server = host.replica().server();
  if (!server.has_leader) return Error::no_leader;
  return server.is_drained ? Error::stopped : Error::ok;
}

std::string_view unimplemented_text(Method method) {
  switch (method) {
    case Method::member_add:
    case Method::member_remove:
    case Method::member_update:
    case Method::member_promote:
      return "Paddock does not change its members through the etcd API; use `paddock reconfig`";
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
