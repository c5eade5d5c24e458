// PeerConditions: the exchange of quorum::Condition between this server, the server that it learns from (its
// source), and its learners. Healthy servers send nothing. A server with a problem repeats its condition, and
// its peers reply with theirs. Apache ZooKeeper never replies.
//
// Owner: Core. Threads: the loop thread.
//
// Invariant: a condition is valid only as long as the link on which it arrived.
#pragma once

#include <map>
#include <optional>

#include "protocol/quorum/condition.h"
#include "server/zab/engine.h"

namespace paddock::replica {

class PeerConditions {
 public:
  struct Learner {
    ServerId server;
    quorum::Condition condition;
  };

  explicit PeerConditions(zab::Engine& engine) : engine_(engine) {}

  // Each guard keeps its fields up to date.
  quorum::Condition& own() { return own_; }
  const std::optional<quorum::Condition>& source() const { return source_; }
  const std::map<LinkId, Learner>& learners() const { return learners_; }
  // Null: that server has not reported.
  const quorum::Condition* of_learner(ServerId server) const;

  // A malformed packet is ignored.
  void take(const zab::FromLearner& packet);
  void take(const zab::FromLeader& packet);
  void forget_closed_links();
  void role_ended();
  // Sends what is due. Call it only within a role.
  void flush(Instant now);

 private:
  zab::Engine& engine_;
  quorum::Condition own_;
  quorum::Condition sent_;
  Instant sent_at_;
  bool owes_reply_ = false;
  std::optional<quorum::Condition> source_;
  std::map<LinkId, Learner> learners_;
};

}  // namespace paddock::replica
