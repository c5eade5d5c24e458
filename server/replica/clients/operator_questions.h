// OperatorQuestions: questions of operators' tools about this server (protocol/client/server_question.h), on
// their way to the host, which knows more than the replica.
//
// Owner: Replica. The host takes the questions, and brings the answers as it brings those about the past.
#pragma once

#include <string_view>
#include <utility>
#include <vector>

#include "server/replica/replica_state.h"

namespace paddock::replica {

class OperatorQuestions {
 public:
  // `replica` must outlive it.
  explicit OperatorQuestions(ReplicaState& replica) : replica_(replica) {}

  // Nothing that the client asked for before waits. It is refused at once if it may not know.
  void ask(ClientConnection& connection, const Asked& asked, std::string_view body,
           const znode::Identities& who, Instant now);

  std::vector<OperatorQuestion> take() { return std::exchange(questions_, {}); }

 private:
  ReplicaState& replica_;
  std::vector<OperatorQuestion> questions_;
};

}  // namespace paddock::replica
