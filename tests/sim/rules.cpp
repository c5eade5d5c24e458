#include "tests/sim/rules.h"

#include <algorithm>
#include <set>

#include "protocol/client/freshness.h"
#include "protocol/client/records.h"
#include "protocol/client/keeper.h"
#include "protocol/jute/codec.h"
#include "protocol/jute/endian.h"
#include "protocol/txn/txn.h"
#include "server/zab/packets.h"
#include "tests/sim/server.h"
#include "tests/sim/size_checker.h"
#include "tests/sim/violation.h"
#include "tests/sim/world.h"

namespace paddock::sim {
namespace {

using quorum::PacketType;

// A client gives a silent server up after two thirds of its session's timeout. Not so certain is it where
// clocks differ, or where a beat is long beside that time (ResponseGate::backing_age_ms).
int64_t belief_ms(const Knobs& knobs) {
  zab::EngineOptions options;
  options.tick_ms = knobs.tick_ms;
  const bool is_short = knobs.session_timeout_ms < 10 * options.heartbeat_interval_ms();
  return knobs.drift_permille > 0 || is_short ? 0 : int64_t{knobs.session_timeout_ms} * 2 / 3;
}

// Of so many promises one is proved on the files themselves.
constexpr uint64_t kForkEvery = 16;

std::set<SessionId> touches_of(const quorum::QuorumPacket& ping) {
  std::set<SessionId> sessions;
  jute::Reader reader(ping.data.view());
  quorum::SessionTimeout touch;
  while (!reader.at_end() && jute::decode(reader, touch)) sessions.insert(SessionId{touch.session_id});
  return sessions;
}

// Whether any of a connection's frames is not a notification.
bool has_response(std::string_view frames) {
  for (; frames.size() >= 8; frames.remove_prefix(4 + static_cast<size_t>(jute::load_int(frames.data())))) {
    if (jute::load_int(frames.data() + 4) != client::kXidNotification) return true;
  }
  return false;
}

}  // namespace

Rules::Rules(World& world)
    : Observer(world),
      chronicle_(world.knobs.first_zxid),
      configs_(world.membership),
      sessions_(chronicle_, world.knobs.local_sessions),
      mandates_(
          [this](ServerId leader, uint32_t epoch, const std::set<ServerId>& servers) {
            return is_quorum_for(leader, Zxid::of(epoch, 1), servers);
          },
          [this](ServerId leader, uint32_t epoch) { return pending_for(leader, Zxid::of(epoch, 1)); }),
      agreement_(
          chronicle_,
          [&world] {
            std::vector<std::pair<ServerId, const DiskImage*>> disks;
            for (const auto& server : world.servers) {
              disks.emplace_back(server->id(), &server->disk().durable());
            }
            return disks;
          },
          [this](Zxid zxid, const std::set<ServerId>& servers) {
            if (configs_.commit(zxid, servers)) return true;
            if (!has_oracles_choice(servers)) return false;
            world_.coverage.insert("oracle: a voter commits alone");
            return true;
          },
          [&world] { return world.damaged; }, [this](const Committed& entry) { note_committed(entry); }),
      holders_(belief_ms(world.knobs)),
      observed_syncs_(world.coverage),
      observed_configs_(world.coverage),
      staleness_(
          [this](ServerId leader, const std::set<ServerId>& servers) {
            return is_quorum_for(leader, Zxid{INT64_MAX}, servers);
          },
          int64_t{world.knobs.tick_ms} * (world.knobs.sync_limit_ticks + 1),
          int64_t{world.knobs.tick_ms} * (world.knobs.sync_limit_ticks + 2)),
      readmissions_([this](ServerId leader, const std::set<ServerId>& servers) {
        return is_quorum_for(leader, Zxid{INT64_MAX}, servers);
      }) {
  mandates_.set_first_voters(zab::Configs(world.membership).voters_except(ServerId{-1}));
}

void Rules::note_committed(const Committed& entry) {
  world_.tell("committed {} {} of {:#x}", text(entry.zxid), client::name_of(entry.type), entry.session.value);
  const zab::Membership before = configs_.last();
  configs_.committed(entry);
  if (entry.type == client::OpCode::reconfig) observed_configs_.committed(before, configs_.last());
  if (world_.knobs.local_sessions && entry.type == client::OpCode::create_session) {
    world_.coverage.insert("a local session upgraded");
  }
  const bool is_bare = entry.type == client::OpCode::close_session && entry.txn.size() == txn::kHeaderBytes;
  if (is_bare && world_.knobs.close_session_lists_paths)
    world_.coverage.insert("a session too large to list");
  failovers_.committed(entry);
  sessions_.committed(entry);
  primaries_.committed(entry.zxid);
  acls_.committed(entry);
  takeovers_.committed(entry);
  if (entry.type == client::OpCode::close_session && entry.cxid == 0)
    holders_.expired(entry.session, entry.zxid, world_.scheduler.now());
}

bool Rules::is_quorum_for(ServerId leader, Zxid end, const std::set<ServerId>& servers) const {
  return has_oracles_choice(servers) ||
         is_quorum(configs_.in(world_.server(leader).disk().asked(), end), servers);
}

std::set<ServerId> Rules::all_servers() const {
  std::set<ServerId> ids;
  for (const auto& server : world_.servers) ids.insert(server->id());
  return ids;
}

bool Rules::has_oracles_choice(const std::set<ServerId>& servers) const {
  const auto alone = world_.oracle.acting_alone(world_.scheduler.now());
  return alone && servers.contains(*alone);
}

// A lost or copied disk does not show what its server has acknowledged.
void Rules::note_promise(const Server& server, uint32_t epoch) {
  const DiskImage& disk = server.disk().durable();
  const bool is_intact = !world_.damaged.contains(server.id());
  mandates_.leaves_epoch(server.id(), disk.epochs.current, epoch,
                         is_intact ? configs_.held_by(disk) : std::set<Zxid>{});
}

std::optional<MandateChecker::Pending> Rules::pending_for(ServerId leader, Zxid end) const {
  const ConfigHistory::Configs configs = configs_.in(world_.server(leader).disk().asked(), end);
  if (configs.size() < 2) return std::nullopt;
  return MandateChecker::Pending{Zxid{configs[1]->version}, *configs[0], *configs[1]};
}

PromiseChecker Rules::promises(const Server& server) const {
  if (++promises_seen_ % kForkEvery == 0) server.disk().check_fork();
  return {server.id(), server.disk().durable(), server.disk().in_flight()};
}

// --- Servers

void Rules::server_starts(Server& server, const store::Recovered& recovered) {
  Observer::server_starts(server, recovered);
  epochs_.starts(server.id(), recovered.epochs);
  config_uses_.starts(server.id(), server.files().membership());
  agreement_.starts(server.id(), recovered.checkpoint);
  commits_.starts(server.id(), recovered.commit_point);
  seats_[server.id()] = {};
  if (!recovered.damage.empty()) world_.coverage.insert("damage put aside");
}

void Rules::server_ended(Server& server) {
  std::erase_if(syncs_, [&](const auto& entry) { return entry.first.first == server.id(); });
  seats_[server.id()] = {};
  expiry_.stops(server.id());
  staleness_.ended(server.id());
}

void Rules::check_commits_kept(Server& server, const store::LogWork& work) {
  const DiskImage& asked = server.disk().asked();
  const auto* write = std::get_if<store::WriteEpochs>(&work);
  if (write != nullptr && write->enters && server.replica()->engine().status().role() == zab::Role::leading)
    commits_.begins(write->epochs.current, asked.last());
  if (server.java() != nullptr) return;
  if (const auto* cut = std::get_if<store::Truncate>(&work)) commits_.truncates(server.id(), cut->last);
  if (std::holds_alternative<store::SnapshotEnd>(work)) commits_.installs(server.id(), *asked.staged);
}

void Rules::disk_asked(Server& server, const store::LogWork& work) {
  Observer::disk_asked(server, work);
  check_commits_kept(server, work);
  if (world_.has_lost_writes) return;
  const DiskImage& asked = server.disk().asked();
  if (const auto* append = std::get_if<store::Append>(&work)) {
    require(append->zxid.counter() <= world_.knobs.last_counter, "Z4",
            "s{} logs {}, behind the last counter {}", server.id().value, text(append->zxid),
            world_.knobs.last_counter);
    if (append->zxid.counter() == world_.knobs.last_counter) world_.coverage.insert("a counter at its end");
    const bool staged = asked.staged && asked.staged->entries.empty();
    const Zxid previous = !asked.staged                   ? asked.last()
                          : asked.staged->entries.empty() ? asked.staged->zxid
                                                          : asked.staged->entries.back().zxid;
    const bool known = !staged && (asked.staged || !asked.entries.empty());
    logs_.appended(server.id(), previous, known, append->zxid, append->txn.view());
    configs_.logged(*append);
    look_at_session(server, *append);
    if (leads(server)) {
      check_proposal_size(server.id(), append->zxid, append->txn.size(), world_.knobs.max_packet_bytes);
      primaries_.proposes(server.id(), append->zxid, server.replica()->state().last_applied());
      acls_.proposed(append->zxid, seats_[server.id()].applied);
    }
  } else if (const auto* cut = std::get_if<store::Truncate>(&work)) {
    ++truncations_;
    if (!asked.staged) agreement_.cuts(server.id(), cut->last, asked);
  } else if (const auto* write = std::get_if<store::WriteEpochs>(&work)) {
    epochs_.writes(server.id(), write->epochs);
    // Rule "history before epoch". A crash after an earlier write would leave a vote that claims too much.
    for (const auto& [link, sync] : syncs_) {
      const bool enters = link.first == server.id() && sync.epoch == write->epochs.current &&
                          sync.epoch > asked.epochs.current;
      require(!enters || sync.complete, "Z10", "s{} enters epoch {} before NEWLEADER", server.id().value,
              sync.epoch);
    }
  } else if (std::holds_alternative<store::SnapshotEnd>(work)) {
    ++snapshots_;
  } else if (std::holds_alternative<store::SnapshotAbandon>(work)) {
    world_.coverage.insert("a snapshot given up");
  }
}

bool Rules::leads(Server& server) const {
  return server.replica()->engine().status().role() == zab::Role::leading && server.replica()->serving();
}

// What a leader proposes for a session. A learner logs the same, and so does a leader that inherits it.
void Rules::look_at_session(Server& server, const store::Append& append) {
  if (!leads(server)) return;
  const auto txn = txn::decode_txn(append.txn.view());
  require(txn.ok(), "Z1", "s{} logs {}, which cannot be read", server.id().value, text(append.zxid));
  const SessionId session{txn->header.session_id};
  if (const auto* created = std::get_if<txn::CreateSessionTxn>(&txn->body)) {
    expiry_.creates(session, created->timeout_ms);
  } else if (txn->header.type == static_cast<int32_t>(client::OpCode::close_session) &&
             txn->header.cxid == 0) {
    expiry_.expires(server.id(), session, server.now().monotonic);
  }
}

void Rules::stepped(Server& server) {
  replica::TestReplica& replica = *server.replica();
  Observer::stepped(server);
  if (replica.serving()) commits_.serves(server.id(), replica.state().last_applied());
  if (world_.has_lost_writes) return;
  // Who is current in an epoch holds its whole initial history.
  if (server.disk().durable().epochs.current > 0 && replica.serving()) world_.damaged.erase(server.id());
  const znode::State& state = replica.state();
  agreement_.applied(server.id(), state.last_applied(), state.checksum(), server.disk().asked());
  seats_[server.id()].applied = state.last_applied();
  const zab::Engine& engine = replica.engine();
  Seat& seat = seats_[server.id()];
  if (!replica.serving()) expiry_.stops(server.id());
  if (!engine.status().bootstrapped_without().empty()) world_.coverage.insert("a weighted voter begins alone");
  const bool leading = leads(server);
  if (leading && !seat.leading) expiry_.leads(server.id(), server.now().monotonic);
  seat.leading = leading;
  if (!replica.serving()) {
    seat.stay = 0;
  } else if (seat.stay == 0) {
    seat.stay = ++stays_;
    seat.stay_began = world_.scheduler.now();
    note_failover(server);
    staleness_.begins(server.id(), server.now().monotonic);
  }
  if (replica.serving()) seat.served_epoch = engine.status().epochs().current;
  if (world_.knobs.reconfigures()) look_at_config(server, seat);
  check_staleness(server);
  look_at_learner(server);
  if (!leading || engine.status().phase() != zab::Phase::broadcast) return;
  const uint32_t epoch = engine.status().epochs().current;
  if (seat.led_epoch == epoch) return;
  seat.led_epoch = epoch;
  epochs_.leads(server.id(), epoch);
  // A leader that is a quorum by itself may have sent no packet.
  mandates_.synchronizes(server.id(), epoch);
  mandates_.activates(server.id(), epoch);
  agreement_.leads(server.id(), epoch, server.disk().asked());
  config_uses_.leads(server.id(), epoch, server.disk().asked());
}

// The observer of a follower knows the leader only from the election, which may be out of date.
void Rules::look_at_learner(Server& server) {
  const zab::Engine& engine = server.replica()->engine();
  if (!server.replica()->serving() || engine.status().role() == zab::Role::leading) return;
  if (engine.status().observer_master().value_or(engine.status().leader()) != engine.status().leader()) {
    world_.coverage.insert("observer masters: an observer serves");
  } else if (engine.status().phase() == zab::Phase::broadcast) {
    epochs_.follows(server.id(), engine.status().leader(), engine.status().epochs().current);
  }
}

void Rules::note_failover(Server& server) {
  const replica::FailoverStats counts = server.replica()->status(server.now()).stats.failover;
  if (counts.connections_held > counts.connections_closed) world_.coverage.insert("failover: a client stays");
  if (counts.connections_closed > 0) world_.coverage.insert("failover: a client is disconnected");
  if (counts.writes_answered > 0) world_.coverage.insert("failover: a write is answered from the log");
  if (counts.writes_resubmitted > 0) world_.coverage.insert("failover: a write is resubmitted");
}

// Behind what the step has applied: what is in force is committed.
void Rules::look_at_config(Server& server, Seat& seat) {
  const replica::TestReplica& replica = *server.replica();
  const zab::Engine& engine = server.replica()->engine();
  const zab::Configs& configs = engine.status().configs();
  const bool changed = std::exchange(seat.revision, configs.revision()) != configs.revision();
  if (changed) {
    world_.tell("s{} is in configuration {}{}", server.id().value, describe(configs.committed()),
                configs.is_pending() ? ", and knows " + describe(configs.proposed()) : "");
    config_uses_.takes_for_committed(server.id(), configs.committed());
  }
  if (!replica.serving()) return;
  if (std::exchange(seat.stay_of_node, seat.stay) != seat.stay || changed) compare_config(server);
  if (engine.status().role() != zab::Role::leading) return;
  observed_configs_.leads(server.id(), engine.status().epochs().current, configs.committed());
  config_uses_.leads_on(server.id(), engine.status().epochs().current, configs.committed(), engine.status().last_committed());
}

void Rules::compare_config(Server& server) const {
  if (!world_.knobs.reconfigures()) return;
  const zab::Configs& configs = server.replica()->engine().status().configs();
  config_uses_.serves(server.id(), configs.committed(), server.replica()->state().config_text());
}

// --- Between servers

void Rules::vote_sent(Server& server, const zab::NotificationOut& vote) {
  const quorum::Notification& said = vote.message;
  Observer::vote_sent(server, vote);
  const bool own = said.state == quorum::PeerState::looking && said.leader == server.id();
  if (!own || said.zxid == Zxid{-1}) return;
  promises(server).stands_at(static_cast<uint32_t>(said.peer_epoch), said.zxid);
}

void Rules::packet_sent(Server& server, LinkId link, ServerId peer, const quorum::QuorumPacket& packet) {
  const auto type = static_cast<PacketType>(packet.type);
  const Zxid zxid{packet.zxid};
  Observer::packet_sent(server, link, peer, packet);
  if (type == PacketType::ping && !LearnerPort::is_accepted(link))
    expiry_.passes_on(server.id(), touches_of(packet));
  if (type == PacketType::follower_info || type == PacketType::observer_info) {
    const uint32_t accepted = server.disk().durable().epochs.accepted;
    require(zxid.epoch() == accepted, "Z10", "s{} reports that it has accepted epoch {}, and its disk has {}",
            server.id().value, zxid.epoch(), accepted);
  }
  if (type == PacketType::observer_info) {
    const auto info = jute::decoded<quorum::LearnerInfo>(packet.data.view());
    syncs_[{server.id(), link}].nameless = info && info->server_id <= zab::kRecoveringIds;
  }
  if (type == PacketType::ack || type == PacketType::ack_epoch) {
    Sync& sync = syncs_[{server.id(), link}];
    if (!sync.nameless) check_promise(server, sync, peer, packet);
    if (sync.nameless && type == PacketType::ack_epoch) mandates_.supports(server.id(), peer, sync.epoch, all_servers());
  } else if (type == PacketType::up_to_date && readmissions_.has_asked(server.id(), link) &&
             is_unestablished(server)) {
    if (mandates_.is_bootstrap(server.id(), server.replica()->engine().status().epochs().accepted)) return;
    world_.coverage.insert("an empty voter completes the quorum of discovery");
    return readmissions_.readmits_early(server.id(), link, all_servers());
  } else {
    observed_syncs_.sent(server.id(), link, type, zxid, server.replica()->engine().status().last_logged());
    if (LearnerPort::is_accepted(link) && !server.learners().is_of_observer_master(link)) {
      check_leader(server, type, zxid);
    } else if (LearnerPort::is_accepted(link)) {
      check_master(server, type, zxid);
    }
  }
  if (type == PacketType::request && server.replica()->engine().status().role() == zab::Role::observing &&
      peer != server.replica()->engine().status().leader())
    world_.coverage.insert("observer masters: a request is passed on");
  if (type == PacketType::request && world_.knobs.java_peers.contains(peer)) {
    const auto head = jute::decoded<quorum::ForwardedHead>(packet.data.view());
    require(head && head->type != static_cast<int32_t>(client::keeper::kExtendedMulti), "C21",
            "s{} forwards one of Keeper's writes to a Java server", server.id().value);
  }
  if (type == PacketType::up_to_date) readmissions_.readmits(server.id(), link, peer);
}

// A leader may have resigned in the batch whose packets it is sending.
bool Rules::is_unestablished(Server& leader) {
  const zab::Phase phase = leader.replica()->engine().status().phase();
  const Seat& seat = seats_[leader.id()];
  return phase == zab::Phase::synchronization ||
         (phase == zab::Phase::election && seat.led_epoch != seat.offered_epoch);
}

void Rules::check_promise(Server& server, Sync& sync, ServerId peer, const quorum::QuorumPacket& packet) {
  const Zxid zxid{packet.zxid};
  if (static_cast<PacketType>(packet.type) == PacketType::ack) return check_ack(server, sync, zxid);
  promises(server).accepts_epoch(sync.epoch, zxid);
  note_promise(server, sync.epoch);
  const auto current = jute::decoded<int32_t>(packet.data.view());
  if (!current || *current < 0) return;
  mandates_.promises(server.id(), peer, sync.epoch, {static_cast<uint32_t>(*current), zxid});
}

void Rules::check_leader(Server& server, PacketType type, Zxid zxid) {
  Seat& seat = seats_[server.id()];
  if (type == PacketType::leader_info) {
    seat.offered_epoch = zxid.epoch();
    const zab::Configs& configs = server.replica()->engine().status().configs();
    const Zxid pending{configs.proposed().version};
    if (configs.is_pending() && pending.counter() > 0) observed_configs_.inherited();
    promises(server).offers_epoch(seat.offered_epoch);
    note_promise(server, seat.offered_epoch);
    const DiskImage& durable = server.disk().durable();
    mandates_.offers(server.id(), seat.offered_epoch, {durable.epochs.current, durable.last()});
  } else if (type == PacketType::diff || type == PacketType::trunc || type == PacketType::snap) {
    mandates_.synchronizes(server.id(), seat.offered_epoch);
  } else if (type == PacketType::up_to_date) {
    promises(server).holds_history(seat.offered_epoch, Zxid{});
    mandates_.activates(server.id(), seat.offered_epoch);
  } else if (type == PacketType::leader_ack) {
    promises(server).holds_entry(zxid);
    const zab::Configs& configs = server.replica()->engine().status().configs();
    for (const ServerId java : world_.knobs.java_peers)
      require(!configs.is_voter(java), "Z11", "s{} announces a write beside a Java voter", server.id().value);
    world_.coverage.insert("follower commit");
  }
}

// An observer master offers only an established epoch, and passes on only committed transactions.
void Rules::check_master(Server& server, PacketType type, Zxid zxid) {
  if (type == PacketType::leader_info) {
    promises(server).holds_history(zxid.epoch(), Zxid{});
    require(epochs_.has_leader(zxid.epoch()), "Z7", "s{} offers an observer epoch {}, which has no leader",
            server.id().value, zxid.epoch());
  } else if (type == PacketType::inform || type == PacketType::inform_and_activate ||
             type == PacketType::proposal) {
    require(chronicle_.find(zxid) != nullptr, "Z11", "s{} sends an observer {}, which is not committed",
            server.id().value, text(zxid));
  } else if (type == PacketType::snap) {
    world_.coverage.insert("observer masters: a snapshot");
  }
}

void Rules::check_ack(Server& server, Sync& sync, Zxid zxid) {
  if (zxid.counter() > 0) return promises(server).holds_entry(zxid);
  const uint32_t current = server.disk().durable().epochs.current;
  require(zxid.epoch() <= current, "Z10", "s{} acknowledges epoch {}, and its disk is in epoch {}",
          server.id().value, zxid.epoch(), current);
  // The second of an epoch that has come to its end since.
  if (zxid.epoch() < sync.epoch) return;
  if (std::exchange(sync.acknowledged, true)) return;
  require(sync.complete, "Z10", "s{} acknowledges {} before NEWLEADER", server.id().value, text(zxid));
  promises(server).holds_history(zxid.epoch(), sync.end);
  mandates_.holds_history(server.id(), zxid.epoch());
}

void Rules::packet_received(Server& server, LinkId link, ServerId peer, const quorum::QuorumPacket& packet,
                            Instant sent) {
  staleness_.hears(server.id(), peer, server.now().monotonic);
  Sync& sync = syncs_[{server.id(), link}];
  const Zxid zxid{packet.zxid};
  switch (static_cast<PacketType>(packet.type)) {
    case PacketType::leader_info:
      sync = {zxid.epoch(), sync.last, sync.last, false, false, sync.nameless};
      return;
    case PacketType::trunc:
    case PacketType::snap:
    case PacketType::proposal:
    case PacketType::inform:
    case PacketType::inform_and_activate:
      sync.last = zxid;
      if (!sync.complete) sync.end = zxid;
      return;
    case PacketType::new_leader:
      sync.complete = true;
      return;
    case PacketType::observer_info: {
      const auto info = jute::decoded<quorum::LearnerInfo>(packet.data.view());
      const bool nameless = info && info->server_id <= zab::kRecoveringIds;
      sync.nameless = nameless;
      if (nameless) readmissions_.asks(server.id(), link, peer, world_.scheduler.now());
      return;
    }
    case PacketType::ack_epoch:
      if (!sync.nameless) readmissions_.hears_promise(server.id(), peer, sent);
      return;
    case PacketType::ack:
      readmissions_.hears(server.id(), peer, sent);
      return;
    case PacketType::ping:
      readmissions_.hears(server.id(), peer, sent);
      // A leader that wakes late may give a link up before it reads what came by it meanwhile.
      if (!server.resuming()) expiry_.told(server.id(), touches_of(packet), server.now().monotonic);
      return;
    default:
      return;
  }
}

void Rules::part_received(Server& server, ServerId peer) {
  staleness_.hears(server.id(), peer, server.now().monotonic);
}

void Rules::link_ended(Server& server, LinkId link) {
  syncs_.erase({server.id(), link});
  readmissions_.link_ended(server.id(), link);
}

// --- Clients' connections

void Rules::client_frame(Server& server, ConnectionId connection, std::string_view frame) {
  const auto found = handshaken_.find({server.id(), connection});
  if (found == handshaken_.end() || found->second == SessionId{} || !server.replica()->serving()) return;
  jute::Reader reader(frame);
  client::RequestHeader header;
  if (!jute::decode(reader, header)) return;
  // As in ZooKeeper an authentication keeps no session alive; it follows a handshake, which does.
  if (header.type == static_cast<int32_t>(client::OpCode::auth)) return;
  expiry_.heard(server.id(), leads(server), found->second, server.now().monotonic);
  if (header.xid <= 0) return;
  const auto type = static_cast<client::OpCode>(header.type);
  // The sync of a linearizable read does not wait for writes that are only proposed.
  if (type == client::OpCode::sync && world_.knobs.transparent_failover &&
      reader.rest() != client::proof_question())
    failovers_.sync_received(found->second, header.xid);
  if (client::kind_of(type) != client::OpKind::write) return;
  if (type != client::OpCode::close_session) failovers_.write_received(found->second, header.xid);
  if (client::keeper::is_extension(type)) failovers_.keeper_write_received(found->second, header.xid);
  if (type == client::OpCode::close_session) holders_.gives_up(found->second);
  takeovers_.asked(seats_[server.id()].stay, found->second, header.xid);
}

void Rules::look_at_replies(Server& server, SessionId session, std::string_view bytes) {
  while (bytes.size() >= 4) {
    const auto size = static_cast<size_t>(jute::load_int(bytes.data()));
    jute::Reader reader(bytes.substr(4, size));
    client::ReplyHeader header;
    if (jute::decode(reader, header) && header.xid > 0) {
      failovers_.responds(session, header);
      takeovers_.answers(seats_[server.id()].stay, session, header.xid, Zxid{header.zxid});
    }
    bytes.remove_prefix(std::min(bytes.size(), 4 + size));
  }
}

// Java's learners serve until syncLimit, and so do ours under a Java leader.
void Rules::look_for_other_holder(Server& server, SessionId session, bool is_response) {
  if (!server.replica()->engine().status().confirmed_at()) return;
  const Seat& seat = seats_.at(server.id());
  const Instant now = world_.scheduler.now();
  // The events that a server has caught up on are as old as the requests that waited for it.
  const bool has_rejoined = seat.stay != 0 && now < seat.stay_began.plus_ms(world_.knobs.session_timeout_ms / 4);
  if (is_response || has_rejoined) return holders_.responds(server.id(), seat.served_epoch, session, now);
  holders_.sends(server.id(), seat.served_epoch, session, now);
}

void Rules::client_output(Server& server, ConnectionId connection, std::string_view bytes) {
  if (bytes.empty()) return;
  const auto found = handshaken_.find({server.id(), connection});
  if (found != handshaken_.end()) {
    look_for_other_holder(server, found->second, has_response(bytes));
    return look_at_replies(server, found->second, bytes);
  }
  const auto response = jute::decoded<client::ConnectResponse>(bytes.substr(4));
  require(response.has_value(), "C9", "s{} answers a connect request with {} bytes", server.id().value,
          bytes.size());
  const SessionId session{response->timeout_ms > 0 ? response->session_id : 0};
  handshaken_[{server.id(), connection}] = session;
  if (session == SessionId{}) return;
  look_for_other_holder(server, session, true);
  expiry_.gives(session, response->timeout_ms);
  // One that only its server knows is in no state, nor is one that has just become the ensemble's elsewhere.
  const bool may_be_unknown = world_.knobs.local_sessions && !sessions_.ended(session);
  require(may_be_unknown || server.replica()->state().has_session(session), "C9",
          "s{} at {} takes on session {:#x}, which does not live there", server.id().value,
          text(server.replica()->state().last_applied()), session.value);
}

void Rules::check_staleness(Server& server) {
  if (!server.replica()->serving()) return;
  const Instant now = server.now().monotonic;
  if (leads(server)) {
    staleness_.leader_serves(server.id(), now);
  } else {
    const zab::Engine& engine = server.replica()->engine();
    staleness_.learner_serves(server.id(), engine.status().observer_master().value_or(engine.status().leader()), now);
  }
}

void Rules::client_gone(Server& server, ConnectionId connection) {
  handshaken_.erase({server.id(), connection});
}

}  // namespace paddock::sim
