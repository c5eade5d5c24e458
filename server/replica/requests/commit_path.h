// CommitPath: what the engine says is decided, applied to the state: events, then the reply, then the reads
// that waited for it.
#pragma once

#include <string_view>

#include "server/replica/clients/connect_handshake.h"
#include "server/replica/replica_state.h"
#include "server/replica/requests/read_path.h"
#include "server/replica/roles/leader_change.h"
#include "server/zab/ready.h"
#include "znode/state.h"

namespace paddock::replica {

class CommitPath {
 public:
  // All must outlive the path.
  CommitPath(ReplicaState& replica, ReadPath& reads, ConnectHandshake& handshake, LeaderChange& leader_change)
      : replica_(replica), reads_(reads), handshake_(handshake), leader_change_(leader_change) {}

  // False: the state is not the leader's any more, and nobody is to hear of it.
  [[nodiscard]] bool committed(const zab::Committed& decided, Now now);
  // The oldest sync of this connection is confirmed. None: nobody waits.
  void synced(ConnectionId asked_by, std::string_view data, Now now);

 private:
  // Null: the history needs none.
  znode::Witness* record(const txn::Txn& txn);
  bool distrust(Zxid zxid, Now now);
  // `txn`: as it was logged.
  void answer(ClientConnection& connection, std::string_view txn, Instant now);
  void end_session(SessionId session, ConnectionId asked_by);
  void note_origin(const txn::TxnHeader& header, bool is_own_claim);
  void note_restore(const txn::TxnHeader& header);
  bool session_moved() const;
  bool succeeded(client::OpCode type) const;

  ReplicaState& replica_;
  ReadPath& reads_;
  ConnectHandshake& handshake_;
  LeaderChange& leader_change_;
  znode::ApplyResult result_;  // of the transaction at hand
};

}  // namespace paddock::replica
