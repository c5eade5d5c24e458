#include "server/zab/leader/observer_master.h"

namespace paddock::zab {

ObserverMaster::ObserverMaster(const Parts& parts, uint32_t epoch, const PeerFeatures& leader)
    : context_(parts.context),
      memory_(parts.memory),
      identity_(parts.identity),
      out_(parts.out),
      epoch_(epoch),
      learners_(context_, out_, parts.confirmation, leader),
      synchronizer_({context_, parts.memory, identity_, out_, parts.counters, learners_}, epoch, {epoch}),
      next_heartbeat_(context_.now.plus_ms(context_.limits.heartbeat_ms)) {
  out_.command(ListenForLearners{true, context_.options.observer_master_port});
}

void ObserverMaster::leave() {
  learners_.close_all();
  out_.command(ListenForLearners{false});
}

void ObserverMaster::tick() {
  if (context_.now < next_heartbeat_) return;
  next_heartbeat_ = context_.now.plus_ms(context_.limits.heartbeat_ms);
  learners_.close_timed_out();
  const Bytes ping = encode_packet(PacketType::ping, memory_.last_committed());
  learners_.for_each([&](const Progress& observer) {
    if (observer.stage() >= Progress::Stage::sync_sent) learners_.send_ping(observer, ping);
  });
}

bool ObserverMaster::has_apache_observers() const {
  return !learners_
              .servers([](const Progress& each) { return each.is_active() && !each.features().is_paddock; })
              .empty();
}

// --- Packets of observers

void ObserverMaster::receive(LinkId link, const QuorumPacket& packet) {
  Progress* const observer = learners_.find(link);
  if (observer == nullptr) return;
  observer->note_heard(context_.now);
  if (!accept(*observer, packet)) learners_.close(*observer);
}

bool ObserverMaster::accept(Progress& observer, const QuorumPacket& packet) {
  const Zxid zxid{packet.zxid};
  switch (static_cast<PacketType>(packet.type)) {
    case PacketType::observer_info:
      return take_observer_info(observer, packet);
    case PacketType::ack_epoch:
      return take_ack_epoch(observer, packet);
    case PacketType::ack:
      if (observer.stage() == Progress::Stage::sync_sent && zxid == Zxid::of(epoch_, 0)) {
        observer.acknowledge_sync();
        learners_.activate(observer);
      }
      return zxid.counter() == 0;  // also the ACK of UPTODATE
    case PacketType::ping:
      return !observer.is_active() || (!packet.data.is_null() && learners_.pass_to_replica(observer, packet));
    case PacketType::follower_info:
      return false;  // a voter must join the leader
    default:
      return learners_.pass_to_replica(observer, packet);
  }
}

// A recovering server needs a confirmation that only the leader can give.
bool ObserverMaster::take_observer_info(Progress& observer, const QuorumPacket& packet) {
  const auto request = learners_.read_join(observer, packet);
  if (!request || request->accepted_epoch > epoch_ || context_.configs.is_recovering(request->server))
    return false;
  if (request->config_version.value > context_.configs.committed().version) return false;
  if (Progress* const older = learners_.of_server(request->server)) learners_.close(*older);
  observer.join(request->server, true, request->features.common_with(context_.features));
  observer.invite();
  learners_.send(observer, encode_leader_info(epoch_, encode_log_summary(identity_.summary().log),
                                              context_.features.protocol_version()));
  return true;
}

bool ObserverMaster::take_ack_epoch(Progress& observer, const QuorumPacket& packet) {
  const Zxid position{packet.zxid};
  if (observer.stage() != Progress::Stage::invited || position.epoch() > epoch_) return false;
  if (std::string objection = objection_to_release(summary_in(packet));
      observer.features().is_paddock && !objection.empty()) {
    learners_.close(observer, std::move(objection));
    return true;
  }
  observer.promise(position);
  synchronize_waiting();
  return true;
}

// --- Syncs and commits

bool ObserverMaster::note_sync(LinkId observer) {
  syncs_.push_back(observer);
  const Progress* const progress = learners_.find(observer);
  return progress != nullptr && !progress->features().is_paddock;
}

bool ObserverMaster::answer_sync() {
  if (syncs_.empty()) return false;
  const LinkId observer = syncs_.front();
  syncs_.pop_front();
  learners_.respond(observer, PacketType::sync, Zxid{}, Bytes());
  return observer != LinkId{};
}

void ObserverMaster::committed(Zxid zxid, const Bytes& txn, std::optional<ServerId> leader) {
  Bytes packet;
  learners_.for_each([&](Progress& observer) {
    if (!observer.takes_broadcast()) return;
    if (packet.empty()) packet = encode_commit(zxid, txn, leader);
    learners_.broadcast(observer, zxid, packet);
  });
  learners_.limit_queues(memory_.last_committed());
  synchronize_waiting();
}

// Extra entries of an earlier epoch were never committed, so only those of this epoch make an observer wait.
void ObserverMaster::synchronize_waiting() {
  const auto is_due = [this](const Progress& each) {
    return each.stage() == Progress::Stage::promised &&
           (each.position().epoch() < epoch_ || each.position() <= memory_.last_committed());
  };
  for (Progress* observer : learners_.select(is_due)) synchronizer_.begin(*observer);
}

}  // namespace paddock::zab
