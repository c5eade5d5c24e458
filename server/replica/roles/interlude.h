// Interlude: the moment between two leaders when the first has handed over
// (zab::StoppedServing::for_a_moment). Clients keep their connections and notice nothing but a pause: nothing
// is read from them meanwhile, and what they have asked for is asked of the next leader. It is known that the
// first one has not begun it, nor will.
//
// Owner: Sequence.
//
// Invariant: the requests of a connection keep their order.
#pragma once

#include <vector>

#include "server/replica/clients/connect_handshake.h"
#include "server/replica/replica_state.h"
#include "server/replica/requests/unfinished.h"

namespace paddock::replica {

class Interlude {
 public:
  // Both must outlive it.
  Interlude(ReplicaState& replica, ConnectHandshake& handshake) : replica_(replica), handshake_(handshake) {}

  // Takes what is unfinished from the service in use, which is to be stopped behind this.
  void begin(Now now);
  bool is_under_way() const { return began_.has_value(); }
  // The clients are better off elsewhere.
  bool is_too_long(Now now) const;
  // There is a service again.
  void end(Now now);
  // The connections are closed.
  void give_up();

 private:
  void ask_again(Unfinished& request, Now now);
  void sync_again(ClientConnection& connection, Now now);

  ReplicaState& replica_;
  ConnectHandshake& handshake_;
  std::optional<Instant> began_;
  std::vector<Unfinished> unfinished_;
};

}  // namespace paddock::replica
