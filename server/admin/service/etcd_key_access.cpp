#include "server/admin/service/etcd_key_access.h"

#include <algorithm>

#include "server/config/settings/port_list.h"
#include "server/etcd/auth/authentication.h"
#include "server/etcd/layout.h"
#include "znode/reserved.h"

namespace paddock {
namespace {

bool is_super_user(const admin::Caller& caller) {
  return std::ranges::any_of(caller.identities, [](const auto& one) { return one.first == "super"; });
}

// Such a certificate also admits its holder to the peer ports, and so to all data, unless
// ssl.quorum.server.trustStore gives those ports other CAs.
bool admin_port_requires_quorum_certificate(const Settings& settings) {
  const std::vector<Port> ports = ports_of(settings);
  const auto admin = std::ranges::find(ports, std::string_view("admin"), &Port::name);
  if (admin == ports.end() || !admin->requires_certificate() || admin->tls->trusted.location.empty())
    return false;
  return std::ranges::none_of(ports, [&admin](const Port& port) {
    return port.name == "quorum" && port.tls && port.tls->trusted.location != admin->tls->trusted.location;
  });
}

bool has_member_with_tls(const znode::State& state) {
  const auto header = etcd::read_header(state);
  return header && std::ranges::any_of(header->client_urls,
                                       [](const auto& entry) { return entry.second.starts_with("https:"); });
}

}  // namespace

bool are_etcd_keys_protected(const Settings& settings, const znode::State& state) {
  if (settings.etcd.service.requires_certificates || etcd::is_auth_enabled(state)) return true;
  return !settings.etcd.port && znode::find_reserved_root(state.tree(), state.acls()) != znode::kNoNode;
}

bool may_bypass_etcd_port(const Settings& settings, const znode::State& state, const admin::Caller& caller,
                          bool is_administrator) {
  if (is_super_user(caller)) return true;
  if (!settings.etcd.allows_local_backups) return false;
  if (!are_etcd_keys_protected(settings, state)) return true;
  if (!caller.is_local && !admin_port_requires_quorum_certificate(settings)) return false;
  // skipACL makes everybody an administrator of the znodes, but not of etcd's keys.
  return !etcd::is_auth_enabled(state) || (is_administrator && !state.options().skip_acl);
}

bool may_import_past_etcd_port(const Settings& settings, const admin::Caller& caller) {
  if (is_super_user(caller)) return true;
  return settings.etcd.allows_local_backups &&
         (caller.is_local || !settings.etcd.service.requires_certificates);
}

reports::EtcdKeyRoutes open_etcd_key_routes(const Settings& settings, const znode::State& state) {
  if (!are_etcd_keys_protected(settings, state)) return {};
  const bool has_users = etcd::is_auth_enabled(state);
  // An assumption is enough to refuse a caller, but not to warn an operator.
  if (!settings.etcd.port && !has_users && !has_member_with_tls(state)) return {};
  const auto is_open_to_peers = [](const Port& port) {
    return port.name == "quorum" && !port.is_authenticated();
  };
  return {.peer_ports = std::ranges::any_of(ports_of(settings), is_open_to_peers)};
}

}  // namespace paddock
