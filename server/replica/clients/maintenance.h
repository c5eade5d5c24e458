// Maintenance: a server is relieved of its clients, so that nobody notices when it is stopped, or because
// other servers have fewer. It does so at an operator's word alone (OpCode::maintain).
//
// Owner: Replica. The host asks for departures() while is_letting_go() says so, and closes those connections.
//
// Invariants
// 1. A server that the others need for a quorum is not drained. The leader says whether they do: it counts
// those
//    that are drained already as missing.
// 2. A client is let go with all that it has asked for answered. Who never pauses is not read any more, after
// a
//    while, and goes behind the last answer.
// 3. A drained server does not keep the lead while another could have it.
#pragma once

#include <cstdint>
#include <optional>
#include <unordered_map>
#include <unordered_set>
#include <vector>

#include "protocol/base/bytes.h"
#include "protocol/base/ids.h"
#include "protocol/base/time.h"
#include "protocol/client/records.h"
#include "server/replica/clients/lull.h"
#include "server/replica/replica_state.h"

namespace paddock::replica {

class Maintenance {
 public:
  // `replica` must outlive it.
  explicit Maintenance(ReplicaState& replica) : replica_(replica) {}

  // A request of OpCode::maintain, answered into `writer`.
  ErrorCode answer(ClientConnection& asker, std::string_view body, const znode::Identities& who,
                   jute::Writer& writer, Instant now);
  // What a learner's leader says of those who would be left.
  void leader_said(const Bytes& answer);
  // A role has begun: the leader may be another one.
  void role_began();
  void tick(Instant now);

  // Whether this client is taken in; for a connect request.
  bool admits(ClientConnection& connection, const client::ConnectRequest& request, Instant now);
  bool is_drained() const { return stage_ >= client::MaintenanceStage::letting_go; }
  // Clients are being let go: departures() is due every kStepMs.
  bool is_letting_go() const { return stage_ == client::MaintenanceStage::letting_go || to_go_ > 0; }
  // Those whose turn it is.
  std::vector<Departure> departures(Instant now);
  // It was closed.
  void departed(const Departure& departure);

 private:
  using Stage = client::MaintenanceStage;

  ErrorCode begin(const client::MaintenanceRequest& request, const ClientConnection& asker, Instant now);
  void drain(int64_t patience_ms, Instant now);
  void undrain();
  void judge(bool has_quorum, std::vector<int64_t> away);
  void enter(Stage stage);
  void begin_letting_go(int64_t patience_ms, Instant now);
  void look_at_lead(Instant now);
  bool is_leading() const { return replica_.engine.role() == zab::Role::leading; }
  int64_t clients() const;
  client::MaintenanceReport report() const;

  ReplicaState& replica_;
  Stage stage_ = Stage::in_service;
  std::string asked_by_;
  Instant asked_at_;  // the leader; or to have somebody else lead
  int64_t patience_ms_ = 0;
  Instant patient_until_;
  int64_t to_go_ = 0;  // MaintenanceTask::let_go
  int64_t let_go_ = 0;
  int64_t cut_short_ = 0;
  std::vector<int64_t> away_;
  std::unordered_map<ConnectionId, Lull> lulls_;
  std::unordered_map<SessionId, int> turned_away_;  // how often, while drained
  struct Cap {
    int64_t clients = 0;
    Instant until;
    std::unordered_set<SessionId> turned_away;
  };
  std::optional<Cap> cap_;
};

}  // namespace paddock::replica
