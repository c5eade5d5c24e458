// OwnSessions: the duties of an agent toward the sessions of its own node.
//
// It ends a session when one of its checks fails. It learns of those sessions when they are created, and from
// one read of all sessions for each ZooKeeper session, so it needs no watch.
//
// It also keeps the sessions without a TTL through an outage of the ensemble. The client gives up its
// ZooKeeper session after the timeout, but the next leader keeps that session for another timeout. Within
// that time the new ZooKeeper session takes over the ephemeral znodes of the old one, unless they have gone.
//
// Owner: the store service. Thread: the client's executor, which must have stopped before it is destroyed.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "client/program/agent/port/mirror.h"
#include "client/program/agent/port/writer.h"
#include "client/program/agent/requests.h"

namespace paddock::agent {

class OwnSessions {
 public:
  // True if a check of this agent that the session depends on is critical or gone.
  using HasFailed = std::function<bool(const SessionRecord&)>;

  // The references must outlive it.
  OwnSessions(Connection& connection, const Layout& layout, Writer& writer, const NodeInfo& node,
              HasFailed has_failed)
      : connection_(connection),
        layout_(layout),
        writer_(writer),
        node_(node),
        has_failed_(std::move(has_failed)) {}

  // Call it before the creation is submitted, because its outcome may stay unknown.
  void add(const std::string& id, const SessionRecord& record);
  void tick();

 private:
  struct Checked {
    SessionRecord record;
    Instant verify_at;  // that it still exists
    Instant end_at = {};
    bool has_failed = false;
  };
  struct Presence {
    SessionId owner;
    bool is_claiming = false;
    Instant claim_at = {};
  };

  void on_connected();
  void take_over(const std::string& name, Presence& presence);
  void examine(const std::string& id, Checked& session, Instant now);

  Connection& connection_;
  const Layout& layout_;
  Writer& writer_;
  const NodeInfo& node_;
  const HasFailed has_failed_;
  SessionId session_;
  std::shared_ptr<Mirror> scan_;
  std::map<std::string, Checked> checked_;     // by id
  std::map<std::string, Presence> presences_;  // by the name below Layout::agents()
  const client::Subscription states_ = connection_.client().listen_state([this](const auto& state) {
    if (state == client::ConnectionState::connected) on_connected();
  });
};

}  // namespace paddock::agent
