// ChangeStream delivers every change at and below a node, first from a point in the past and then as changes
// happen. It delivers whole transactions, in order, each once.
//
//   ChangeStream changes = zk.changes("/app", PastPoint{position});
//   Outcome<ChangeSet> txn = co_await changes.async_next(use_awaitable);
//   position = changes.position();  // resume here after a restart
//
// A mirror stores `after` if its presence is `present`, and otherwise removes the node. It then holds exactly
// the nodes that this client may read: a node whose ACL stops or starts granting READ is reported too.
//
// The stream survives lost connections and moves between servers. If it cannot be complete, it reports a gap
// (docs/undo.md): the history no longer has the changes, or a restore or a forced recovery has rolled back
// the position.
//
// Failure: `unimplemented` if the server is not Paddock, is too old or keeps no history. `bad_arguments` if
// the start is a time that the clock passed twice, or a zxid that the ensemble has not reached.
// `session_expired` once the client has ended. The next call of next() tries again.
//
// Threads: the client's executor. The stream may outlive the client, which ends it.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "client/operations.h"
#include "client/versions.h"

namespace paddock::client {

// The changes of one transaction.
struct ChangeSet {
  int64_t zxid = 0;
  int64_t time_ms = 0;  // since 1970, by the leader's clock
  int64_t session = 0;
  std::optional<std::string> address;  // none: another server than the one that is asked had the client
  std::string user;
  std::vector<NodeChange> nodes;  // those that this client may read
  // True: changes are missing, and `nodes` is empty. Read the subtree again; the stream continues after
  // `zxid`.
  bool is_gap = false;
  PastRefusal gap_reason = PastRefusal::none;  // none: the history begins later
};

class ChangeStream {
 public:
  // Made by Client::changes(). A call that waits completes with connection_loss.
  ~ChangeStream();
  ChangeStream(ChangeStream&&) noexcept = default;
  ChangeStream& operator=(ChangeStream&&) = delete;

  // Waits until something happens: with a deadline at most so long, then for operation_timeout, and nothing
  // is lost. The server is asked only when nothing is left of its last answer, so whoever takes his time
  // holds up nothing but himself. Requires: the call before has completed.
  void next(Callback<ChangeSet> done, Deadline until = Deadline::never());
  // A call that Asio cancels loses nothing either.
  template <class Token>
  auto async_next(Token&& token, Deadline until = Deadline::never()) {
    return async_call<ChangeSet>(executor(), token, [this, until](Callback<ChangeSet> done) {
      next(std::move(done), until);
      return withdrawal();
    });
  }

  // A zxid to go on from, in a PastPoint: next() has given all that had happened by then. 0: nothing is known
  // yet.
  int64_t position() const;

 private:
  friend class Client;
  struct State;
  // `life`: expires with the client. `chroot`: of the client's connect string.
  ChangeStream(Client& client, std::weak_ptr<const void> life, std::string chroot, std::string path,
               const PastPoint& from);
  boost::asio::any_io_executor executor() const;
  // Ends the call that waits with operation_timeout.
  std::function<void()> withdrawal() const;

  std::shared_ptr<State> state_;
};

}  // namespace paddock::client
