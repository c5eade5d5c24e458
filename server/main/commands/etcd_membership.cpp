#include "server/main/commands/etcd_membership.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <filesystem>
#include <utility>

#include "protocol/membership/membership_lines.h"
#include "server/config/atomic_file.h"
#include "server/config/settings/port_list.h"
#include "server/main/commands/etcd_files.h"
#include "server/main/commands/member_lookup.h"
#include "server/main/ensemble/member_watch.h"
#include "server/net/listener.h"
#include "server/net/port_reservation.h"
#include "server/net/tls/tls_context.h"
#include "server/recovery/forced_recovery.h"
#include "server/store/directory/epoch_file.h"
#include "server/zab/membership/reconfig.h"

namespace paddock {
namespace {

constexpr const char* kForceNewCluster = "force-new-cluster";

std::string force_marker(const std::string& data_dir) {
  return data_dir + "/etcd-entry/forced";
}

// The settings with which the server would start, before any file of the translation exists.
Result<Settings> provisional_settings(etcd_entry::Translation translation) {
  for (const etcd_entry::AutoCertificate& certificate : translation.auto_certificates) {
    Status done = make_private_directory(translation.settings.at("dataDir"));
    if (done) done = provide_certificate(certificate);
    if (!done) return done.fault();
  }
  etcd_entry::Cluster& cluster = translation.cluster;
  cluster.dynamic_file.clear();
  translation.settings.erase("dynamicConfigFile");
  auto config = config::parse_config(translation.config_text(), "etcd-entry/zoo.cfg", {});
  if (!config) return config.fault();
  config->server_id = cluster.self;
  if (!cluster.is_listed()) config->unlisted_self = cluster.own_server();
  return settings_of(*config);
}

Status try_peer_ports(const Settings& settings) {
  using Endpoint = boost::asio::ip::tcp::endpoint;
  boost::asio::io_context io;
  net::PortReservation reservation(io);
  for (const Port& port : ports_of(settings)) {
    if (port.audience != Port::Audience::peers) continue;
    if (port.tls) {
      if (auto loaded = net::TlsContext::load(*port.tls); !loaded) return loaded.fault();
    }
    const auto endpoint =
        port.host.empty()
            ? Result<Endpoint>(Endpoint(boost::asio::ip::tcp::v4(), static_cast<uint16_t>(port.number)))
            : net::resolve_local(port.host, port.number, net::kOwnNamePatience);
    if (!endpoint) continue;  // the listener waits for its name
    if (auto bound = reservation.reserve(*endpoint); !bound) return bound;
  }
  return ok_status();
}

// Whether the stored cluster has a leader, and still expects this member at its address.
bool is_cluster_running(const etcd_entry::Flags& flags, const etcd_entry::Environment& environment,
                        const etcd_entry::DataDirectory& directory) {
  const auto forced = etcd_entry::translate(flags, environment, directory);
  if (!forced || !directory.cluster) return false;
  const auto settings = provisional_settings(*forced);
  if (!settings) return false;
  etcd_entry::MemberLookup lookup{{}, forced->cluster.own_server().value_or(zab::Member{}).quorum};
  for (const auto& [id, member] : directory.cluster->membership.members) {
    if (id.value != directory.cluster->self) lookup.peers.push_back(member);
  }
  const auto answer = look_up_members(settings->peers.value_or(PeerSettings{}), lookup);
  if (!answer) return false;
  const zab::MemberDirectory reported = answer->value_or(zab::MemberDirectory{});
  return reported.has_leader && reported.find(lookup.addresses) != nullptr;
}

// The version of the new configuration outranks those that the log and the lost members hold.
Status force_new_cluster(const etcd_entry::Flags& flags, etcd_entry::Translation& translation) {
  const std::string data_dir = etcd_entry::data_dir_of(flags);
  const recovery::Context context = recovery::system_context();
  const auto revision = recovery::force_recovery(context, {data_dir, flags.text("wal-dir", data_dir)}, 0);
  if (!revision) return flags.fault(kForceNewCluster, revision.fault().message);
  const auto epochs = store::read_epochs(context.env, data_dir + "/paddock");
  if (!epochs) return epochs.fault();
  translation.cluster.membership.version = Zxid::of(epochs->value_or(store::Epochs{}).accepted, 0).value;
  translation.notices.push_back(
      fmt::format("{}: this member continues alone at revision {}; the others are removed, and writes that "
                  "only they had are lost",
                  flags.source(kForceNewCluster), revision->value_or(1)));
  return ok_status();
}

}  // namespace

Result<etcd_entry::Translation> resolve_membership(const etcd_entry::Flags& flags,
                                                   const etcd_entry::Environment& environment,
                                                   etcd_entry::DataDirectory directory,
                                                   bool is_being_restored) {
  const std::string data_dir = etcd_entry::data_dir_of(flags);
  const bool keeps_data = directory.has_data && !is_being_restored;
  const bool wants_force = keeps_data && flags.is_on(kForceNewCluster);
  const bool is_repeated = std::filesystem::exists(force_marker(data_dir));
  directory.is_forced = wants_force && !is_repeated;
  if (directory.is_forced) directory.is_forced = !is_cluster_running(flags, environment, directory);
  if (keeps_data && !directory.is_forced && std::filesystem::exists(removal_marker(data_dir))) {
    return make_fault(
        "the member has been permanently removed from the cluster; to use this machine again, delete {} and "
        "run "
        "`etcdctl member add`",
        data_dir);
  }
  auto translation = etcd_entry::translate(flags, environment, directory);
  if (!translation) return translation;
  const etcd_entry::Cluster& cluster = translation->cluster;
  if (cluster.is_alone() || !cluster.lookup.peers.empty()) {
    const auto settings = provisional_settings(*translation);
    if (cluster.is_alone()) {
      const Status usable = settings ? try_peer_ports(*settings) : Status(settings.fault());
      if (!usable) directory.peer_port_problem = usable.fault().message;
    } else if (settings) {  // otherwise the server reports the mistake
      auto reported = look_up_members(settings->peers.value_or(PeerSettings{}), cluster.lookup);
      if (!reported) return reported.fault();
      directory.reported = std::move(*reported);
    }
    translation = etcd_entry::translate(flags, environment, directory);
    if (!translation) return translation;
  }
  if (directory.is_forced) {
    if (const auto settings = provisional_settings(*translation); !settings) return settings.fault();
    if (auto forced = force_new_cluster(flags, *translation); !forced) return forced.fault();
  } else if (wants_force) {
    translation->notices.push_back(fmt::format(
        "{} is ignored, because {}; to force a recovery, stop all members and delete {}",
        flags.source(kForceNewCluster),
        is_repeated ? "the last start had it too" : "the cluster has a leader", force_marker(data_dir)));
  }
  return translation;
}

Status record_membership(const etcd_entry::Flags& flags) {
  const std::string data_dir = etcd_entry::data_dir_of(flags);
  std::error_code absent;
  std::filesystem::remove(removal_marker(data_dir), absent);
  if (flags.is_on(kForceNewCluster)) return config::write_atomically(force_marker(data_dir), "");
  std::filesystem::remove(force_marker(data_dir), absent);
  return ok_status();
}

Status expect_no_later_members(const Settings& settings, const znode::State& state,
                               const store::Recovered& recovered) {
  if (settings.quorum) return ok_status();
  const auto is_later = [&](const auto& membership) {
    return membership && membership->version > settings.membership.version && membership->members.size() > 1;
  };
  const auto is_logged = [&](const store::Append& record) {
    return is_later(zab::membership_in(record.txn.view()));
  };
  if (!is_later(zab::parse_membership(state.config_text())) &&
      std::ranges::none_of(recovered.tail, is_logged))
    return ok_status();
  return make_fault("the cluster in {} has other members, so this member cannot run without its peer port",
                    settings.store.data_dir);
}

}  // namespace paddock
