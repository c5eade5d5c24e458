#include "server/peer_identity/identity.h"

#include <algorithm>
#include <utility>

#include "protocol/base/host_port.h"
#include "protocol/jute/codec.h"
#include "protocol/quorum/address_check.h"
#include "protocol/quorum/directory_ids.h"
#include "protocol/quorum/shared_port.h"
#include "server/zab/packets.h"

namespace paddock::peer_identity {

PeerIdentity::PeerIdentity(const Options& options, const LocalServer& local)
    : context_(options, local), directories_(options.self, options.directory) {}

// --- The configuration and the time

void PeerIdentity::set_members(std::map<ServerId, Addresses> members, int64_t config_version) {
  members.erase(context_.options.self);
  context_.config_version = config_version;
  for (const auto& [server, addresses] : std::exchange(context_.members, std::move(members))) {
    const auto found = context_.members.find(server);
    if (found != context_.members.end() && found->second == addresses) continue;
    verifier_.forget(server);
    rivals_.forget(server);
  }
  locator_.update_members();
}

void PeerIdentity::tick(Instant now) {
  context_.now = now;
  verifier_.tick();
  rivals_.tick();
}

std::optional<Instant> PeerIdentity::wake_at() const {
  return context_.options.verifies_addresses ? verifier_.wake_at() : rivals_.wake_at();
}

// --- What this server sends

std::string PeerIdentity::hello() const {
  std::string address = own_.empty() ? "" : join_host_port(own_.front().host, own_.front().port);
  if (!own_.empty() && own_.front().shared_port != 0)
    address += quorum::shared_port_suffix(own_.front().shared_port);
  if (context_.options.verifies_addresses)
    address += quorum::claim_suffix({instance(), context_.config_version});
  return quorum::encode_hello({context_.options.self, address});
}

// With verifies_addresses, the hello does that.
bool PeerIdentity::identifies_process() const {
  return !context_.options.verifies_addresses && !own_.empty();
}

// The own line may have a number where the others' files have a name. The first votes precede set_members().
bool PeerIdentity::reports_location() const {
  if (context_.options.verifies_addresses || own_.empty()) return false;
  return is_wildcard_host(own_.front().host) || is_named(own_) ||
         std::ranges::any_of(context_.members, [](const auto& entry) { return is_named(entry.second); });
}

// Two replaced pods cannot call each other, so each server also passes on its leader's grants.
void PeerIdentity::add_locations(quorum::Notification& message, const std::string& own_address) const {
  if (!identifies_process()) return;
  const Options& options = context_.options;
  std::vector<quorum::Location> locations = locator_.grants();
  locations.insert(locations.begin(), {options.self, options.instance, own_address, options.directory});
  quorum::append_locations(message, locations);
}

// --- Callers

std::optional<quorum::ElectionHello> PeerIdentity::screen(const quorum::ElectionHello& hello,
                                                          bool has_other_certificate) const {
  return verifier_.screen(hello, has_other_certificate);
}

void PeerIdentity::take_caller(const Caller& caller, Instant now) {
  context_.now = now;
  if (caller.hello.address == quorum::kProbeAddress)
    return context_.decide(Dismiss{caller.call, quorum::encode_identity(instance())});
  if (verifier_.take_caller(caller)) return;
  if (rivals_.take_caller(caller)) return;
  context_.admit(caller);
}

void PeerIdentity::take_first_message(CallId call, std::string_view body, Instant now) {
  context_.now = now;
  const auto server = rivals_.claimed_by(call);
  if (!server) return;
  auto message = quorum::decode_notification(body);
  if (!message) return rivals_.identify(call, std::nullopt);
  const auto claim = claim_among(quorum::take_locations(*message), *server, "");
  rivals_.identify(call, rival_instance(claim, *message));
}

// An empty replacement has no cluster yet, but must not be thrown out while it copies the data.
std::optional<int64_t> PeerIdentity::rival_instance(const std::optional<quorum::Location>& claim,
                                                    const quorum::Notification& message) const {
  if (!claim || !identifies_process() || context_.local.is_of_another_cluster(message)) return std::nullopt;
  return claim->instance;
}

void PeerIdentity::take_probe_result(ProbeId probe, const Result<int64_t>& found, Instant now) {
  context_.now = now;
  verifier_.take_probe_result(probe, found);
  rivals_.take_probe_result(probe, found);
  locator_.take_probe_result(probe, found);
}

// --- Election connections

void PeerIdentity::note_connected(ServerId server) {
  rivals_.set_connected(server, std::nullopt);
  locator_.note_connected(server);
}

void PeerIdentity::note_disconnected(ServerId server) {
  rivals_.set_connected(server, std::nullopt);
  locator_.note_disconnected(server);
}

std::optional<quorum::Location> PeerIdentity::claim_among(const std::vector<quorum::Location>& locations,
                                                          ServerId from, const std::string& source) const {
  if (locations.empty() || locations.front().server != from) return std::nullopt;
  quorum::Location claim = locations.front();
  if (claim.address.empty()) claim.address = source;
  return claim;
}

bool PeerIdentity::take_notification(ServerId from, quorum::Notification& message, const std::string& source,
                                     Instant now) {
  context_.now = now;
  const std::vector<quorum::Location> locations = quorum::take_locations(message);
  const auto claim = claim_among(locations, from, source);
  if (!claim) return true;
  rivals_.set_connected(from, rival_instance(claim, message), source);
  if (message.state == quorum::PeerState::looking) rivals_.note_looking(from);
  if (!locator_.note_process(*claim)) return false;
  if (!context_.local.is_of_this_cluster(message)) return true;
  locator_.take_claim(*claim);
  take_grants(locations);
  return true;
}

void PeerIdentity::take_request(ServerId from, quorum::Notification message, const std::string& source,
                                Instant now) {
  context_.now = now;
  const std::vector<quorum::Location> locations = quorum::take_locations(message);
  const auto claim = claim_among(locations, from, source);
  if (!claim || !context_.local.is_of_this_cluster(message)) return;
  locator_.take_claim(*claim);
  locator_.explain_wait(*claim);
  take_grants(locations);
}

void PeerIdentity::take_grants(const std::vector<quorum::Location>& locations) {
  const quorum::Location& sender = locations.front();
  if (!context_.members.contains(sender.server)) return;
  for (const quorum::Location& location : locations) {
    if (location.server != sender.server) locator_.take_grant(location);
  }
}

// --- Learner links

void PeerIdentity::begin_learning(LinkId link) {
  directories_.replace({});
  if (reports_location()) new_leader_link_ = link;
}

// The first packet to a leader is FOLLOWERINFO or OBSERVERINFO.
std::optional<Bytes> PeerIdentity::rewritten(LinkId link, const Bytes& packet) {
  if (new_leader_link_ != link) return std::nullopt;
  new_leader_link_.reset();
  auto info = jute::decoded<quorum::QuorumPacket>(packet.view());
  if (!info) return std::nullopt;
  const std::string data = info->data.str() + quorum::directory_id_suffix(context_.options.directory);
  return Bytes(jute::encoded(quorum::QuorumPacket{info->type, info->zxid, data}));
}

bool PeerIdentity::watches(const quorum::QuorumPacket& packet) {
  using quorum::PacketType;
  const auto type = static_cast<PacketType>(packet.type);
  return packet.type == quorum::kDirectoryIdsPacket || type == PacketType::hand_over ||
         type == PacketType::follower_info || type == PacketType::observer_info ||
         type == PacketType::ack_epoch || type == PacketType::ping;
}

std::vector<LinkId> PeerIdentity::take_packet(LinkId link, bool is_from_leader,
                                              const quorum::QuorumPacket& packet, const Role& role) {
  using quorum::PacketType;
  const auto type = static_cast<PacketType>(packet.type);
  const std::string_view data = packet.data.view();
  if (is_from_leader) {
    if (type == PacketType::ping) rivals_.note_leader_ping();
    if (packet.type == quorum::kDirectoryIdsPacket) directories_.replace(quorum::decode_directory_ids(data));
    if (type != PacketType::hand_over || !role.serves) return {};
    if (const auto transfer = jute::decoded<quorum::HandOver>(data))
      directories_.note_transfer(ServerId{transfer->next_leader}, role.epoch);
    return {};
  }
  // A server of another cluster leaves before it sends this.
  if (type == PacketType::ack_epoch) return directories_.note_synchronizing(link);
  if (!role.leads || (type != PacketType::follower_info && type != PacketType::observer_info)) return {};
  if (const auto info = jute::decoded<quorum::LearnerInfo>(data)) {
    const ServerId id{info->server_id};
    const auto is_member = [this](ServerId each) { return context_.members.contains(each); };
    directories_.note_introduced(link, zab::is_recovering_among(id, is_member) ? zab::usual_id(id) : id,
                                 quorum::directory_id_in(data));
  }
  return {};
}

Bytes PeerIdentity::table_packet() const {
  const std::string data = quorum::encode_directory_ids(directories_.ids());
  return Bytes(jute::encoded(quorum::QuorumPacket{quorum::kDirectoryIdsPacket, 0, data}));
}

// --- The role

void PeerIdentity::set_role(const Role& role) {
  const bool has_switched = std::exchange(role_, role).serves != role.serves;
  rivals_.set_leader(role.serves ? std::optional(role.leader) : std::nullopt);
  if (has_switched && role.serves && role.leads) directories_.note_established(role.epoch);
  if ((directories_.take_change() && role.serves) || has_switched)
    locator_.set_directories(role.serves ? directories_.ids() : quorum::DirectoryIds{}, role.leader);
}

// A server's votes may have lacked the cluster's identity, so it reports its address again once it is
// synchronized.
bool PeerIdentity::take_news() {
  const bool has_joined = !std::exchange(was_serving_, role_.serves) && role_.serves && reports_location();
  return (role_.may_propose && locator_.take_news()) || has_joined;
}

}  // namespace paddock::peer_identity
