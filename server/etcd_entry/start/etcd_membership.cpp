#include "server/etcd_entry/start/etcd_membership.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <utility>
#include <vector>

#include "protocol/config/durable_files.h"
#include "protocol/membership/membership_lines.h"
#include "server/config/settings/port_list.h"
#include "server/etcd_entry/start/etcd_files.h"
#include "server/etcd_entry/start/member_lookup.h"
#include "server/net/listener.h"
#include "server/net/port_reservation.h"
#include "server/net/tls/tls_context.h"
#include "server/recovery/forced_recovery.h"
#include "server/replica/wait_advice.h"
#include "server/startup/start_checks.h"
#include "server/store/directory/durable_file.h"
#include "server/store/directory/epoch_file.h"
#include "server/store/directory/server_id_file.h"
#include "server/store/store_opening.h"
#include "server/zab/membership/reconfig.h"

namespace paddock {
namespace {

constexpr const char* kForceNewCluster = "force-new-cluster";

// The settings with which the server would start, before any file of the translation exists.
Result<Settings> provisional_settings(etcd_entry::Translation translation) {
  for (const etcd_entry::AutoCertificate& certificate : translation.auto_certificates) {
    if (Status done = provide_certificate(certificate); !done) return done.fault();
  }
  etcd_entry::Cluster& cluster = translation.cluster;
  cluster.dynamic_file.clear();
  translation.settings.erase("dynamicConfigFile");
  auto config = config::parse_config(translation.config_text(),
                                     etcd_entry::EntryFiles{etcd_entry::kEntryName}.config(), {});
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
    Status bound = reservation.reserve(*endpoint);
    if (!bound && (settings.peers->bind_retries != 0 || !net::is_foreign_address(bound.fault())))
      return bound;
  }
  return ok_status();
}

// The configurations in the checkpoint and the log that are newer than `version`, the oldest first.
std::vector<zab::Membership> later_memberships(int64_t version, const znode::State& state,
                                               const store::Recovered& recovered) {
  std::vector<zab::Membership> found;
  const auto add = [&](const auto& membership) {
    if (membership && membership->version > version) found.push_back(*membership);
  };
  add(zab::parse_membership(state.config_text()));
  for (const store::Append& record : recovered.tail) add(zab::membership_in(record.txn.view()));
  return found;
}

bool does_peer_respond(const etcd_entry::Flags& flags, const etcd_entry::Environment& environment,
                       const etcd_entry::DataDirectory& directory, const zab::Membership& members) {
  const auto translation = etcd_entry::translate(flags, environment, directory);
  if (!translation) return false;
  const auto settings = provisional_settings(*translation);
  if (!settings) return false;
  etcd_entry::MemberLookup lookup;
  for (const auto& [id, member] : members.members) {
    if (id.value != translation->cluster.self) lookup.peers.push_back(member);
  }
  const auto answer = look_up_members(settings->peers.value_or(PeerSettings{}), lookup);
  return answer && answer->has_value();
}

// Why a flag that the last start had too must not act again. Empty: it acts.
std::string obstacle_to_forcing_again(const etcd_entry::Flags& flags,
                                      const etcd_entry::Environment& environment,
                                      const etcd_entry::DataDirectory& directory,
                                      const EtcdMemberDir& member) {
  if (!directory.cluster || member.exchanges_log()) return "this member has not yet run with this data";
  const ServerId self{directory.cluster->self};
  std::vector<zab::Membership> memberships = {directory.cluster->membership};
  std::string obstacle = etcd_entry::obstacle_to_forcing(memberships, self);
  // The files can lag behind the log. Reading that takes long, and removes no obstacle but a lone member's.
  if (!obstacle.empty() && memberships.front().voter_count() > 1) return obstacle;
  store::StoreOptions options;
  options.data_dir = member.current().data_dir;
  options.data_log_dir = member.current().log_dir;
  options.wal.max_tail_bytes = store::kShortTailBytes;
  znode::State state(recovery::options_for_any_tree());
  const auto opened = store::open_store_for_tool(store::posix_env(), options, state);
  if (!opened) return "the data cannot be read: " + opened.fault().message;
  for (zab::Membership& later : later_memberships(memberships.front().version, state, opened->recovered))
    memberships.push_back(std::move(later));
  obstacle = etcd_entry::obstacle_to_forcing(memberships, self);
  if (obstacle.empty() && does_peer_respond(flags, environment, directory, memberships.back()))
    return "the other voter is running";
  return obstacle;
}

// Stamps reveal a store that `paddock restore` has written since the last start, but only in a directory that
// has them. A member of an ensemble has always recorded its id.
bool has_run_with_store(const std::string& data_dir, const etcd_entry::DataDirectory& directory) {
  return !directory.cluster || directory.cluster->is_alone() ||
         store::read_server_id(store::posix_env(), store_path(data_dir)).has_value();
}

// A member that is refused exits before its server could store what it has heard (rule "first history").
Fault refusal_after_data(const Fault& refusal, const EtcdMemberDir& member) {
  // Such a member bootstraps no cluster anyway, and its disk may not be mounted.
  if (member.lacks_disk() || (member.has_member_files() && !member.has_store())) return refusal;
  const std::string store = member.target().store().data;
  std::vector<std::string> lines;
  Status noted = member.apply(/*is_replaced=*/false, lines);
  if (noted) noted = make_private_directory(store);
  if (noted) noted = store::write_whole_file(store::posix_env(), store, store::kDataSeenFile.name, "");
  lines.push_back(noted ? replica::kNoBootstrapRemark : noted.fault().message);
  lines.push_back(refusal.message);
  return make_fault("{}", fmt::join(lines, "\netcd: "));
}

}  // namespace

// The version of the new configuration outranks those that the log and the lost members hold.
Status force_new_cluster(const etcd_entry::Flags& flags, const store::DataDirs& place,
                         etcd_entry::Translation& translation) {
  const recovery::Context context = recovery::system_context();
  const auto revision = recovery::force_recovery(context, place, 0);
  if (!revision) return flags.fault(kForceNewCluster, revision.fault().message);
  const auto epochs = store::read_epochs(context.env, place.store().data);
  if (!epochs) return epochs.fault();
  translation.cluster.membership.version = Zxid::of(epochs->value_or(store::Epochs{}).accepted, 0).value;
  translation.notices.push_back(
      fmt::format("{}: this member continues alone at revision {}; the others are removed, and writes that "
                  "only they had are lost",
                  flags.source(kForceNewCluster), revision->value_or(1)));
  return ok_status();
}

Result<etcd_entry::Translation> resolve_membership(const etcd_entry::Flags& flags,
                                                   const etcd_entry::Environment& environment,
                                                   etcd_entry::DataDirectory directory,
                                                   const EtcdMemberDir& member, bool is_restored) {
  const std::string data_dir = member.current().data_dir;
  const etcd_entry::EntryFiles entry = etcd_entry::entry_files(data_dir);
  const bool keeps_data =
      directory.has_data && !is_restored && member.keeps_store() && has_run_with_store(data_dir, directory);
  std::string not_forced;
  if (flags.is_on(kForceNewCluster)) {
    if (!directory.has_data) {
      not_forced = "this member has no data";
    } else if (is_present(entry.forced())) {
      if (const std::string obstacle = obstacle_to_forcing_again(flags, environment, directory, member);
          !obstacle.empty()) {
        not_forced = fmt::format(
            "the last start had it too and {}; to force a recovery, stop all members and delete {}", obstacle,
            etcd_entry::entry_files(member.target().data_dir).forced());
      }
    }
    directory.is_forced = not_forced.empty();
  }
  if (keeps_data && !directory.is_forced && is_present(entry.removed())) {
    return make_fault(
        "the member has been permanently removed from the cluster; to use this machine again, move {} away "
        "and run `etcdctl member add`",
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
      if (std::optional<LookupAnswer>& answer = *reported; answer) {
        directory.reported = std::move(answer->directory);
        directory.reporter = std::move(answer->peer);
      }
    }
    translation = etcd_entry::translate(flags, environment, directory);
    if (!translation && etcd_entry::peer_with_data(directory))
      return refusal_after_data(translation.fault(), member);
    if (!translation) return translation;
  }
  if (directory.is_forced) {
    if (const auto settings = provisional_settings(*translation); !settings) return settings.fault();
  } else if (!not_forced.empty()) {
    translation->notices.push_back(
        fmt::format("{} is ignored, because {}", flags.source(kForceNewCluster), not_forced));
  }
  return translation;
}

Status check_translation(const etcd_entry::Translation& translation) {
  const auto settings = provisional_settings(translation);
  if (!settings) return settings.fault();
  if (Status loaded = check_tls_keys(*settings); !loaded) return loaded;
  boost::asio::io_context io;
  net::PortReservation ports(io);
  return reserve_ports(*settings, ports);
}

Status record_membership(const etcd_entry::Flags& flags, const etcd_entry::EntryFiles& entry) {
  if (Status removed = remove_durably(entry.removed()); !removed) return removed;
  return flags.is_on(kForceNewCluster) ? durable_files::replace(entry.forced(), "")
                                       : remove_durably(entry.forced());
}

Fault missing_peer_port(const Settings& settings) {
  return make_fault(
      "the cluster in {} has other members, so this member cannot run without its peer port. Correct the "
      "cause that the warning etcd_flag names",
      settings.store.data_dir);
}

Status expect_no_later_members(const Settings& settings, const znode::State& state,
                               const store::Recovered& recovered) {
  if (settings.quorum) return ok_status();
  const auto has_others = [](const zab::Membership& each) { return each.members.size() > 1; };
  if (std::ranges::none_of(later_memberships(settings.membership.version, state, recovered), has_others))
    return ok_status();
  return missing_peer_port(settings);
}

}  // namespace paddock
