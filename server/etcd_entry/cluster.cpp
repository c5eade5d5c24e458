#include "server/etcd_entry/cluster.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "protocol/base/host_port.h"
#include "protocol/base/text.h"
#include "protocol/config/urls.h"

namespace paddock::etcd_entry {
namespace {

constexpr const char* kInitialCluster = "initial-cluster";
constexpr const char* kAdvertisePeerUrls = "initial-advertise-peer-urls";
constexpr const char* kOffsetVariable = "PADDOCK_ELECTION_PORT_OFFSET";
constexpr const char* kIdsVariable = "PADDOCK_SERVER_IDS";
// Members on one host usually have peer ports that are 1, 2, 10, 100, 1000 or 10000 apart.
constexpr int32_t kDefaultElectionOffset = 111;
constexpr int32_t kMaxPort = 65535;
constexpr int64_t kMaxServerId = 254;

// Shorter names come first, so that adding etcd-10 does not change the id of etcd-2.
struct NameOrder {
  bool operator()(const std::string& left, const std::string& right) const {
    return left.size() == right.size() ? left < right : left.size() < right.size();
  }
};
using PeerUrls = std::map<std::string, std::set<config::Url>, NameOrder>;

// The ports of a member's URLs, and whether they use TLS. Hosts may be spelled differently.
std::set<std::pair<bool, int32_t>> ports_of(const auto& urls) {
  std::set<std::pair<bool, int32_t>> ports;
  for (const config::Url& url : urls) ports.emplace(url.has_tls, url.port);
  return ports;
}

// As in etcd, the flag's default value counts as not set, so it need not be changed together with the name.
std::string listed_members(const Flags& flags) {
  const std::string listed = flags.text(kInitialCluster);
  return listed == "default=http://localhost:2380" ? "" : listed;
}

bool joins_existing(const Flags& flags) {
  return flags.text("initial-cluster-state") == "existing";
}

Result<PeerUrls> peer_urls_of(const Flags& flags, const std::string& name) {
  const auto own = config::parse_urls(flags.text(kAdvertisePeerUrls, kDefaultPeerUrl));
  if (!own) return flags.fault(kAdvertisePeerUrls, own.fault().message);
  if (own->empty()) return flags.fault(kAdvertisePeerUrls, "it lists no URL");
  const std::string listed = listed_members(flags);
  PeerUrls members;
  if (listed.empty()) {
    members[name].insert(own->begin(), own->end());
    return members;
  }
  for (const std::string_view entry : parts_of(listed, ',')) {
    const size_t equals = entry.find('=');
    if (equals == std::string_view::npos || (equals == 0 && !joins_existing(flags)))
      return flags.fault(kInitialCluster, fmt::format("'{}' does not have the form NAME=URL", entry));
    const auto url = config::parse_url(trim(entry.substr(equals + 1)));
    if (!url) return flags.fault(kInitialCluster, url.fault().message);
    // `etcdctl member add` prints no name for another member that has not started.
    members[equals == 0 ? url->text() : std::string(trim(entry.substr(0, equals)))].insert(*url);
  }
  const auto self = members.find(name);
  if (self == members.end()) {
    return flags.fault(kInitialCluster,
                       fmt::format("it has no member named '{}'; check {}", name, flags.source("name")));
  }
  if (!flags.text(kAdvertisePeerUrls).empty() && ports_of(*own) != ports_of(self->second)) {
    return flags.fault(kInitialCluster, fmt::format("its URLs for '{}' are not those of {}", name,
                                                    flags.source(kAdvertisePeerUrls)));
  }
  return members;
}

Result<std::map<std::string, int64_t>> server_ids_of(const PeerUrls& members,
                                                     const Environment& environment) {
  std::map<std::string, int64_t> ids;
  const std::string given = variable_of(environment, kIdsVariable);
  if (given.empty()) {
    int64_t last = 0;
    for (const auto& member : members) ids[member.first] = ++last;
    if (last > kMaxServerId) return make_fault("a cluster can have at most {} members", kMaxServerId);
    return ids;
  }
  std::set<int64_t> used;
  for (const std::string_view entry : parts_of(given, ',')) {
    const size_t equals = entry.find('=');
    const auto id = equals == std::string_view::npos ? std::nullopt : parse_number(entry.substr(equals + 1));
    if (!id || *id < 1 || *id > kMaxServerId || !used.insert(*id).second) {
      return make_fault("{}: '{}' is not NAME=ID with an id of its own from 1 to {}", kIdsVariable, entry,
                        kMaxServerId);
    }
    ids[std::string(entry.substr(0, equals))] = *id;
  }
  for (const auto& member : members) {
    if (!ids.contains(member.first))
      return make_fault("{}: it has no id for '{}'", kIdsVariable, member.first);
  }
  return ids;
}

Result<int32_t> election_offset(const Environment& environment) {
  const std::string given = variable_of(environment, kOffsetVariable);
  if (given.empty()) return kDefaultElectionOffset;
  const auto offset = parse_number(given);
  if (!offset || *offset < 1 || *offset > kMaxPort / 2)
    return make_fault("{}: '{}' is not a number from 1 to {}", kOffsetVariable, given, kMaxPort / 2);
  return static_cast<int32_t>(*offset);
}

zab::Member member_of(int64_t id, const std::set<config::Url>& urls, int32_t offset) {
  zab::Member member;
  member.id = ServerId{id};
  for (const config::Url& url : urls) {
    // A connection to the wildcard address reaches this host.
    const std::string host = is_wildcard_host(url.host) ? "127.0.0.1" : url.host;
    member.quorum.push_back({host, url.port});
    member.election.push_back(zab::election_address_at(member.quorum.back(), offset));
  }
  return member;
}

Status check_distinct_ports(const Flags& flags, const zab::Membership& membership) {
  std::set<std::string> used;
  const auto is_new = [&](const zab::Address& address) {
    return used.insert(join_host_port(address.host == "localhost" ? "127.0.0.1" : address.host, address.port))
        .second;
  };
  for (const auto& entry : membership.members) {
    for (const zab::Address& address : entry.second.quorum) {
      if (address.port != 0 && is_new(address)) continue;
      return flags.fault(kInitialCluster, fmt::format("each peer URL needs a port of its own, unlike {}",
                                                      join_host_port(address.host, address.port)));
    }
  }
  for (const auto& entry : membership.members) {
    for (const zab::Address& address : entry.second.election) {
      if (is_new(address)) continue;
      return flags.fault(kInitialCluster,
                         fmt::format("the election port {} is also the port of another member; set {} to "
                                     "another value on all members",
                                     join_host_port(address.host, address.port), kOffsetVariable));
    }
  }
  return ok_status();
}

Result<Cluster> cluster_of_flags(const Flags& flags, const Environment& environment,
                                 const std::string& name) {
  const auto members = peer_urls_of(flags, name);
  if (!members) return members.fault();
  const auto ids = server_ids_of(*members, environment);
  if (!ids) return ids.fault();
  const auto offset = election_offset(environment);
  if (!offset) return offset.fault();

  Cluster cluster;
  cluster.self = ids->at(name);
  const config::Url& own = *members->at(name).begin();
  cluster.has_peer_tls = own.has_tls;
  for (const auto& [member, urls] : *members) {
    const int64_t id = ids->at(member);
    cluster.membership.members[ServerId{id}] = member_of(id, urls, *offset);
    if (members->size() == 1) continue;
    cluster.member_names += fmt::format("{}{}={}", cluster.member_names.empty() ? "" : ",", id, member);
    if (member == urls.begin()->text()) continue;  // it has no name, and its URL may be a mistake
    if (std::ranges::any_of(urls, [&](const config::Url& url) { return url.has_tls != own.has_tls; }))
      return flags.fault(kInitialCluster, "the peer URLs must all use http or all use https");
  }
  if (cluster.is_alone()) {
    // The member list takes several URLs from the membership.
    if (members->at(name).size() == 1) cluster.lone_peer_url = own.text();
  } else if (auto distinct = check_distinct_ports(flags, cluster.membership); !distinct) {
    return distinct.fault();
  }
  return cluster;
}

// The quorum addresses of --initial-advertise-peer-urls. Empty if it is not set.
std::vector<zab::Address> advertised_addresses(const Flags& flags) {
  const auto urls = config::parse_urls(flags.text(kAdvertisePeerUrls));
  return urls ? member_of(0, {urls->begin(), urls->end()}, 1).quorum : std::vector<zab::Address>();
}

// The member `id` alone, at the address that `source` has for itself.
Cluster lone_cluster(const Cluster& source, int64_t id, int64_t version) {
  Cluster cluster;
  cluster.self = id;
  cluster.has_peer_tls = source.has_peer_tls;
  cluster.lone_peer_url = source.lone_peer_url;
  cluster.membership.version = version;
  zab::Member& member = cluster.membership.members[ServerId{id}] =
      source.own_server().value_or(zab::Member{});
  member.id = ServerId{id};
  member.observer = false;
  return cluster;
}

// False for etcd's default URL and for the port 0, at which no other host can have reached the member.
bool has_chosen_address(const Cluster& stored) {
  const std::vector<zab::Address> own = stored.own_server().value_or(zab::Member{}).quorum;
  const std::vector<zab::Address> by_default{{"localhost", 2380}};
  return !own.empty() && own.front().port != 0 && own != by_default;
}

Result<Cluster> forced_cluster(const Flags& flags, const Result<Cluster>& wanted,
                               const DataDirectory& directory) {
  const std::optional<Cluster>& stored = directory.cluster;
  const bool has_address = !listed_members(flags).empty() || !flags.text(kAdvertisePeerUrls).empty();
  if (stored && stored->own_server() && (!has_address || !wanted || has_chosen_address(*stored)))
    return lone_cluster(*stored, stored->self, 0);
  if (!wanted) return wanted;
  return lone_cluster(*wanted, stored ? stored->self : directory.server_id.value_or(wanted->self), 0);
}

bool has_changed(const Cluster& cluster) {
  return cluster.membership.version != 0 && !cluster.is_alone();
}

Result<Cluster> local_cluster(const Flags& flags, const Result<Cluster>& wanted,
                              const DataDirectory& directory, std::vector<std::string>& notices) {
  const bool is_listed = !listed_members(flags).empty();
  const std::optional<Cluster>& stored = directory.cluster;
  // Until a member has data, corrected flags replace those of a start that failed. After a member change they
  // are out of date: the first member's flags would start a second cluster.
  if (stored && (directory.has_data || !is_listed || has_changed(*stored))) {
    if (stored->is_alone() && wanted && wanted->is_alone()) {
      if (directory.has_data && has_chosen_address(*stored)) return *stored;
      const int64_t version = directory.has_data ? stored->membership.version : 0;
      return lone_cluster(*wanted, version == 0 ? wanted->self : stored->self, version);
    }
    const bool is_same = wanted && wanted->self == stored->self &&
                         wanted->member_names == stored->member_names &&
                         wanted->membership.members == stored->membership.members;
    if (is_listed && !is_same && !has_changed(*stored) && stored->is_listed()) {
      notices.push_back(fmt::format(
          "{} differs from the members in the data directory, which apply; `etcdctl member` changes them",
          flags.source(kInitialCluster)));
    }
    return *stored;
  }
  if (!wanted || !directory.has_data || !directory.server_id) return wanted;
  if (!is_listed || wanted->self != *directory.server_id) {
    return make_fault(
        "the data directory belongs to server {} of an ensemble; set --initial-cluster to its members, and "
        "{} to their ids",
        *directory.server_id, kIdsVariable);
  }
  return wanted;
}

MemberLookup lookup_for(const Flags& flags, const Cluster& local, const Cluster& listed) {
  MemberLookup lookup{{}, advertised_addresses(flags), joins_existing(flags)};
  const zab::Member own = listed.own_server().value_or(zab::Member{});
  lookup.addresses.insert(lookup.addresses.end(), own.quorum.begin(), own.quorum.end());
  std::vector<zab::Address> known = lookup.addresses;
  for (const Cluster* cluster : {&listed, &local}) {
    for (const auto& [id, member] : cluster->membership.members) {
      if (zab::have_common_address(member.quorum, known)) continue;
      known.insert(known.end(), member.quorum.begin(), member.quorum.end());
      lookup.peers.push_back(member);
    }
  }
  return lookup;
}

bool has_same_ids(const zab::Membership& left, const zab::Membership& right) {
  return std::ranges::equal(left.members, right.members,
                            [](const auto& a, const auto& b) { return a.first == b.first; });
}

Result<Cluster> reported_cluster(const Flags& flags, const Environment& environment, Cluster cluster,
                                 const zab::MemberDirectory& reported) {
  const zab::Member* const own = reported.find(cluster.lookup.addresses);
  const bool is_as_listed =
      reported.committed.version == 0 && has_same_ids(reported.committed, cluster.membership);
  if (own == nullptr) {
    // The members of a new cluster may spell an address differently, and `paddock reconfig` adds a server
    // only after its start. The peers still verify the address.
    const bool uses_reconfig =
        to_lower(variable_of(environment, "PADDOCK_SETTINGS")).find("reconfigenabled=true") !=
        std::string::npos;
    if (uses_reconfig || (is_as_listed && !joins_existing(flags))) return cluster;
    const zab::Address& address = cluster.lookup.addresses.front();
    return make_fault(
        "the cluster has no member with the peer URL {0}; first run: etcdctl member add {1} --peer-urls={0}",
        config::Url{cluster.has_peer_tls, address.host, address.port}.text(), flags.text("name", "default"));
  }
  if (is_as_listed && own->id.value == cluster.self) return cluster;
  cluster.membership = reported.committed;
  cluster.self = own->id.value;
  cluster.unlisted_self = *own;
  cluster.member_names.clear();
  cluster.dynamic_file.clear();
  cluster.is_established = true;
  return cluster;
}

}  // namespace

std::optional<zab::Member> Cluster::own_server() const {
  std::optional<zab::Member> own = is_listed() ? membership.members.at(ServerId{self}) : unlisted_self;
  if (own) own->id = ServerId{self};
  return own;
}

std::optional<ServerId> peer_with_data(const DataDirectory& directory) {
  if (!directory.reported) return std::nullopt;
  const zab::Member* peer = directory.reported->find(directory.reporter.quorum);
  // A lone member often keeps etcd's default URL, which says nothing about its host.
  if (peer == nullptr && directory.reported->committed.members.size() == 1)
    peer = directory.reported->find({{"localhost", 2380}});
  return peer != nullptr ? std::optional(peer->id) : std::nullopt;
}

Result<Cluster> choose_cluster(const Flags& flags, const Environment& environment,
                               const DataDirectory& directory, std::vector<std::string>& notices) {
  const std::string& restored = directory.restored_name;
  const auto wanted =
      cluster_of_flags(flags, environment, restored.empty() ? flags.text("name", "default") : restored);
  auto cluster = directory.is_forced ? forced_cluster(flags, wanted, directory)
                                     : local_cluster(flags, wanted, directory, notices);
  if (const auto advertised = advertised_addresses(flags);
      cluster && cluster->is_alone() && directory.has_data && !advertised.empty() &&
      !zab::have_common_address(advertised, cluster->own_server().value_or(zab::Member{}).quorum)) {
    notices.push_back(
        fmt::format("{} differs from the peer URL in the data directory, which applies; `etcdctl member "
                    "update` changes it",
                    flags.source(kAdvertisePeerUrls)));
  }
  if (!cluster || directory.has_data || !cluster->own_server()) return cluster;
  cluster->is_established = has_changed(*cluster) || !cluster->is_listed();
  cluster->lookup =
      lookup_for(flags, *cluster, wanted && !listed_members(flags).empty() ? *wanted : *cluster);
  if (!directory.reported) return cluster;
  cluster->peer_with_data = peer_with_data(directory);
  return reported_cluster(flags, environment, std::move(*cluster), *directory.reported);
}

std::string obstacle_to_forcing(const std::vector<zab::Membership>& memberships, ServerId self) {
  std::set<ServerId> others;
  for (const zab::Membership& membership : memberships) {
    for (const auto& entry : membership.members) {
      if (entry.first != self && membership.is_voter(entry.first)) others.insert(entry.first);
    }
  }
  if (others.empty()) return "this member is the only voter";
  if (std::ranges::any_of(memberships, [&](const zab::Membership& each) { return each.is_quorum(others); }))
    return "the other voters could form a quorum";
  // Both of two voters may have the flag. The one that it has recovered has the lower id.
  return *others.begin() < self ? "the other voter, which is older, may have it as well" : "";
}

}  // namespace paddock::etcd_entry
