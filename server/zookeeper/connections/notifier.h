// Notifier writes watch events into the connections' outputs. All watchers of one change share one encoding.
#pragma once

#include <array>
#include <string>
#include <string_view>
#include <vector>

#include "server/replica/api/status.h"
#include "server/zookeeper/connections/client_table.h"
#include "server/zookeeper/connections/observation.h"
#include "server/zookeeper/connections/reply_writer.h"
#include "znode/state.h"
#include "znode/watches/watches.h"

namespace paddock::zookeeper {

class Notifier : public znode::WatchSink {
 public:
  // All must outlive the notifier.
  Notifier(ClientTable& clients, ReplyWriter& replies, Observation& observation, const znode::State& state)
      : clients_(clients), replies_(replies), observation_(observation), state_(state) {}

  void deliver(ConnectionId to, client::EventType event, std::string_view path, int64_t zxid,
               const jute::Vector<client::Acl>* readable_by) override;
  void count_change(client::EventType event) override;
  // Since the start, or forget_told().
  std::vector<replica::ServerStats::Told> told() const { return {told_.begin(), told_.end()}; }
  void forget_told() {
    for (replica::ServerStats::Told& told : told_) told.events = told.watchers = 0;
  }

 private:
  // Keeps the last frame if it is the same.
  void encode(client::EventType event, std::string_view path, int64_t zxid);

  ClientTable& clients_;
  ReplyWriter& replies_;
  Observation& observation_;
  const znode::State& state_;
  // The last frame and its contents
  std::string frame_;
  client::EventType event_ = client::EventType::none;
  std::string path_;
  int64_t zxid_ = 0;
  std::array<replica::ServerStats::Told, 4> told_ = {{{"created"}, {"deleted"}, {"changed"}, {"children"}}};
};

}  // namespace paddock::zookeeper
