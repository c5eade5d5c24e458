#include "tests/support/siege/besieged_server.h"

#include <iterator>
#include <utility>

#include "protocol/jute/codec.h"
#include "protocol/txn/txn.h"

namespace paddock::siege {
namespace {

using quorum::PacketType;

constexpr int64_t kVoters = 3;
constexpr int64_t kServers = 5;  // one observes, one is in no configuration
constexpr ConnectionId kClient{1};
constexpr size_t kLinks = 8;

zab::Membership members() {
  zab::Membership membership;
  for (int64_t id = 1; id < kServers; ++id) {
    zab::Member& member = membership.members[ServerId{id}];
    member.id = ServerId{id};
    member.quorum = {{"127.0.0.1", 2887 + static_cast<int32_t>(id)}};
    member.election = {{"127.0.0.1", 3887 + static_cast<int32_t>(id)}};
    member.observer = id > kVoters;
  }
  return membership;
}

std::string creation(Zxid zxid) {
  const std::string path = "/n" + std::to_string(zxid.value);
  txn::Txn made;
  made.header = {0, 0, zxid.value, 1, static_cast<int32_t>(client::OpCode::create)};
  made.body = txn::CreateTxn{path, "x", {{client::kPermAll, {"world", "anyone"}}}, false, -1};
  return txn::encode_txn(made);
}

// The state of a server that holds nothing but the root.
std::string smallest_state() {
  std::string bytes;
  quorum::SnapshotWriter writer(bytes);
  writer.session_count(0);
  writer.acl_count(0);
  writer.node({"", "", client::kOpenAclId, {}});
  writer.end_of_nodes();
  writer.signature();
  return bytes;
}

store::Recovered history(uint32_t length) {
  store::Recovered recovered;
  recovered.empty = length == 0;
  for (uint32_t counter = 1; counter <= length; ++counter) {
    const Zxid zxid = Zxid::of(2, counter);
    recovered.tail.push_back({{}, zxid, Bytes(creation(zxid))});
    recovered.last_logged = zxid;
    recovered.epochs = {2, 2};
  }
  return recovered;
}

}  // namespace

BesiegedServer::BesiegedServer(ByteSource& script) : script_(script) {
  replica::TestOptions options;
  options.standalone = false;
  options.tick_ms = options.engine.tick_ms = 100;
  options.engine.self = ServerId{1 + static_cast<int64_t>(script.below(kServers - 1))};
  options.engine.membership = members();
  const uint8_t kind = script.byte();
  options.engine.reconfig_enabled = (kind & 1) != 0;
  options.engine.observer_master_port = (kind & 2) != 0 ? 2999 : 0;
  options.read_only_mode = (kind & 4) != 0;
  options.local_sessions = (kind & 8) != 0;
  replica_ = std::make_unique<replica::TestReplica>(options, std::make_unique<znode::State>(znode::Options{}),
                                                history(kind >> 4 & 3), Random(1), now_);
  replica_->tick(now_);
  settle();
}

void BesiegedServer::step() {
  constexpr std::array kSteps = {&BesiegedServer::hear_vote,      &BesiegedServer::change_mesh,
                                 &BesiegedServer::accept_learner, &BesiegedServer::answer_dial,
                                 &BesiegedServer::lose_link,      &BesiegedServer::hear_packet,
                                 &BesiegedServer::hear_packet,    &BesiegedServer::write,
                                 &BesiegedServer::pass_time,      &BesiegedServer::answer_reads};
  (this->*kSteps[script_.below(kSteps.size())])();
  settle();
}

// --- Peers

Zxid BesiegedServer::zxid() {
  const uint8_t small = script_.byte();
  return small == 0xff ? Zxid{static_cast<int64_t>(script_.number(8))} : Zxid::of(small >> 4, small & 15);
}

void BesiegedServer::hear_vote() {
  const ServerId from{1 + static_cast<int64_t>(script_.below(kServers))};
  quorum::Notification said;
  said.state = static_cast<quorum::PeerState>(script_.below(4));
  said.leader = ServerId{script_.usual(8)};
  said.zxid = zxid();
  said.round = script_.usual(8);
  said.peer_epoch = script_.usual(8);
  if (script_.below(4) == 0) said.config = members().to_text() + "version=" + std::string(script_.text(3));
  replica_->engine().election_message(from, said, now_);
}

void BesiegedServer::change_mesh() {
  const uint8_t which = script_.byte();
  const ServerId peer{1 + which % kServers};
  if (which >= 128) {
    replica_->engine().notify(zab::ElectionLinkUp{peer}, now_);
  } else {
    replica_->engine().notify(zab::ElectionLinkDown{peer}, now_);
  }
}

void BesiegedServer::accept_learner() {
  if (!listening_ || links_.size() >= kLinks) return;
  const LinkId link{++last_link_};
  links_[link].up = true;
  replica_->engine().notify(zab::LinkUp{link}, now_);
}

void BesiegedServer::answer_dial() {
  const auto link = some_link(false);
  if (link == links_.end()) return;
  if (script_.below(4) == 0) return lose(link);
  link->second.up = true;
  replica_->engine().notify(zab::LinkUp{link->first}, now_);
}

void BesiegedServer::lose_link() {
  const auto link = some_link(true);
  if (link != links_.end()) lose(link);
}

// What fits the packet, mostly.
std::string BesiegedServer::data_of(PacketType type, Zxid zxid) {
  const uint8_t kind = script_.byte();
  if (kind >= 192) return std::string(script_.text(kind - 192));
  switch (type) {
    case PacketType::proposal:
    case PacketType::inform:
      return creation(zxid);
    case PacketType::follower_info:
    case PacketType::observer_info:
      return jute::encoded(
          quorum::LearnerInfo{1 + kind % kServers, quorum::kProtocolJava + kind / 64, kind & 32 ? 1 : 0});
    case PacketType::request:
      return jute::encoded(quorum::ForwardedHead{kind, 1, script_.byte()}) +
             std::string(script_.text(kind & 63));
    case PacketType::revalidate:
      return jute::encoded(quorum::SessionTimeout{kind, 1000});
    case PacketType::leader_info:
    case PacketType::ack_epoch:
      return std::string(3, '\0') + static_cast<char>(kind & 7);
    default:
      return "";
  }
}

void BesiegedServer::hear_packet() {
  const auto link = some_link(true);
  if (link == links_.end()) return;
  if (link->second.snapshot) {
    const uint8_t length = script_.byte();
    return hear_snapshot(link, length == 0 ? smallest_state() : script_.text(length));
  }
  const auto type = static_cast<PacketType>(script_.below(21));
  const Zxid at = zxid();
  const std::string data = data_of(type, at);
  if (link->second.opened_here && type == PacketType::snap) link->second.snapshot.emplace(4096);
  quorum::QuorumPacket packet{static_cast<int32_t>(type), at.value, data, {}};
  if (data.empty()) packet.data = quorum::Buffer();
  replica_->engine().receive(link->first, packet, now_);
}

void BesiegedServer::hear_snapshot(Links::iterator link, std::string_view bytes) {
  const auto passed = link->second.snapshot->pass(bytes);
  if (!passed) return lose(link);
  const bool last = link->second.snapshot->ended();
  if (last) link->second.snapshot.reset();
  replica_->engine().receive_snapshot(link->first, Bytes(std::string(bytes.substr(0, *passed))), last, now_);
}

BesiegedServer::Links::iterator BesiegedServer::some_link(bool up) {
  std::vector<Links::iterator> fitting;
  for (auto link = links_.begin(); link != links_.end(); ++link) {
    if (link->second.up == up) fitting.push_back(link);
  }
  return fitting.empty() ? links_.end() : fitting[script_.below(fitting.size())];
}

void BesiegedServer::lose(Links::iterator link) {
  const LinkId id = link->first;
  links_.erase(link);
  replica_->engine().notify(zab::LinkDown{id}, now_);
}

// --- Its own side

void BesiegedServer::write() {
  if (!has_client_) {
    replica_->client_connected(kClient, "127.0.0.1", now_);
    has_client_ =
        replica_->client_frame(kClient, jute::encoded(client::ConnectRequest{0, 0, 1000, 0, {}, true}), now_);
    if (!has_client_) replica_->client_disconnected(kClient, now_);
    return;
  }
  std::string frame =
      jute::encoded(client::RequestHeader{++xid_, static_cast<int32_t>(client::OpCode::create)});
  frame += jute::encoded(client::CreateRequest{"/c", "x", {{client::kPermAll, {"world", "anyone"}}}, 2});
  if (replica_->throttled(kClient) || replica_->client_frame(kClient, frame, now_)) return;
  has_client_ = false;
  replica_->client_disconnected(kClient, now_);
}

void BesiegedServer::pass_time() {
  now_.monotonic = now_.monotonic.plus_ms(script_.byte() * 4);
  replica_->tick(now_);
}

void BesiegedServer::answer_reads() {
  for (const store::HistoryRead& wanted : std::exchange(history_reads_, {})) {
    replica_->engine().history_fetched({wanted.id, false, false, {}}, now_);
  }
  for (const store::SnapshotRead& wanted : std::exchange(snapshot_reads_, {})) {
    if (!wanted.close)
      replica_->engine().snapshot_piece({wanted.id, {}, Bytes(smallest_state()), true}, now_);
  }
  for (const auto& [id, link] : Links(links_)) replica_->engine().notify(zab::LinkDrained{id}, now_);
}

void BesiegedServer::settle() {
  for (bool wrote = true; wrote;) {
    replica::TestWork ready = replica_->take_ready(now_);
    carry_out(ready.peers);
    for (const zookeeper::ClientOutput& output : ready.clients) has_client_ = has_client_ && !output.close;
    wrote = !ready.peers.disk.empty();
    if (wrote) replica_->persisted(seq_of(ready.peers.disk.back()), now_);
  }
}

void BesiegedServer::carry_out(const zab::Ready& ready) {
  for (const zab::LinkCommand& command : ready.links) {
    if (const auto* dial = std::get_if<zab::ConnectToLeader>(&command)) links_[dial->link].opened_here = true;
    if (const auto* listen = std::get_if<zab::ListenForLearners>(&command)) listening_ = listen->on;
    if (const auto* close = std::get_if<zab::CloseLink>(&command)) links_.erase(close->link);
  }
  history_reads_.insert(history_reads_.end(), ready.history_reads.begin(), ready.history_reads.end());
  snapshot_reads_.insert(snapshot_reads_.end(), ready.snapshot_reads.begin(), ready.snapshot_reads.end());
}

}  // namespace paddock::siege
