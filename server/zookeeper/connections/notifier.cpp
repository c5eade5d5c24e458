#include "server/zookeeper/connections/notifier.h"

#include "protocol/jute/codec.h"
#include "znode/acls/acl.h"
#include "znode/acls/gate.h"

namespace paddock::zookeeper {

void Notifier::encode(client::EventType event, std::string_view path, int64_t zxid) {
  if (!frame_.empty() && event == event_ && zxid == zxid_ && path == path_) return;
  event_ = event;
  zxid_ = zxid;
  path_ = path;
  frame_.clear();
  jute::Writer writer(frame_);
  const size_t start = writer.begin_frame();
  jute::encode(writer, client::ReplyHeader{client::kXidNotification, zxid, 0});
  jute::encode(writer, client::WatcherEvent{static_cast<int32_t>(event), client::kStateSyncConnected, path});
  writer.end_frame(start);
}

void Notifier::count_change(client::EventType event) {
  if (const auto kind = static_cast<size_t>(event) - 1; kind < told_.size()) ++told_[kind].events;
}

void Notifier::deliver(ConnectionId to, client::EventType event, std::string_view path, int64_t zxid,
                       const jute::Vector<client::Acl>* readable_by) {
  ClientConnection* connection = clients_.find_open(to);
  if (connection == nullptr) return;
  if (state_.options().isolation &&
      !znode::passes_gate(state_, path, znode::Access::read, *connection->identities()))
    return;
  if (readable_by &&
      !znode::allows(*readable_by, client::kPermRead, *connection->identities(), state_.options())) {
    return;
  }
  encode(event, path, zxid);
  if (zxid < 0) count_change(event);  // an event of setWatches belongs to no change
  if (const auto kind = static_cast<size_t>(event) - 1; kind < told_.size()) ++told_[kind].watchers;
  replies_.frame(*connection, frame_);
  connection->count_event(frame_.size());
  observation_.event(*connection, path, frame_.size());
}

}  // namespace paddock::zookeeper
