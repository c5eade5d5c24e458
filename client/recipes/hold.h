// Hold: the handle of a lock, a leadership, a semaphore lease or a queue item. It owns an ephemeral node of
// the client's session. blocking_guard.h has its counterpart for programs without an event loop.
//
//   Outcome<Hold> hold = co_await lock.acquire();
//   while (hold && !hold.value.is_lost()) co_await write_batch(hold.value.fence());
//
// Loss: a handle is lost when its node is deleted, its session ends, or its LossPolicy says so. It stays
// lost. Stop the work, and then release the handle, destroy it or ask again.
//
// Handover: a loss does not delete the node. While the session lives, the next contender waits until the last
// Hold of the node is released. The client deletes the node even if it must reconnect first.
//
// Asking again: a request to a recipe object first releases the lost handles that this object has returned,
// so `hold = co_await lock.acquire()` does not wait for its own node. It releases no live handle. The object
// cannot tell coroutines apart, so the request first waits until the time has passed that the default
// LossPolicy gives the work to stop. With another policy, give each coroutine its own object, or call
// keep_until_released() on their handles.
// Once an object has served two callers at a time, it releases nothing, and each must release its own handle.
// It concludes that from two requests in flight, or from a successful request that began beside a live
// handle.
//
// Fencing: a process can pause between is_lost() and its next action. Send fence() with every write to the
// protected resource, which must reject a token below the largest that it has seen.
//
// Thread rule: release() and set_data() belong on the client's executor. Any thread may call the other
// functions, and move or destroy a Hold.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <utility>
#include <vector>

#include "client/coroutine.h"
#include "client/helpers.h"

namespace paddock::recipes {

using client::Async;
using client::Cause;
using client::ClientPtr;
using client::Deadline;
using client::Limits;
using client::Nothing;
using client::Outcome;
using client::use_awaitable;

class ConfirmedPeriod;
class SessionHeartbeat;

// When a handle counts as lost while no server confirms its session.
enum class LossPolicy {
  // As soon as the connection breaks, so the restart of one server ends a leadership.
  suspended,
  // When the session has expired. The next holder may already be working by then.
  lost,
  // The default. The handle survives a reconnection, and is lost early enough to stop the work before the
  // session can expire. The work has a quarter of the session timeout for that, and at most 5 s. While it has
  // such handles or is about to get one, the client sends a heartbeat every tenth of the timeout, and at
  // least every 2 s.
  before_expiry,
};
// True if this state of the connection is enough to lose a handle.
bool is_loss(LossPolicy policy, client::ConnectionState state);

// For authors of recipes: the node behind one or more Holds, which it watches until end(). Use it on the
// client's executor, except for keep() and the const functions.
class Holding : public std::enable_shared_from_this<Holding> {
 public:
  struct Node {
    std::string path;
    Zxid fence;
    SessionId owner;
    bool unique = true;   // false: the mark of a queue's item, whose path later holders use too
    int32_t attempt = 0;  // for such a mark, the number of the item's claims so far
  };
  using OnData = std::function<void(const std::string& data)>;

  Holding(ClientPtr zk, Node node, LossPolicy policy, OnData on_data = nullptr);
  // With LossPolicy::before_expiry, waits up to a session timeout until the node's session is confirmed.
  // Await it before begin(), which finds the handle lost without a confirmation.
  Async<void> confirm(std::stop_token stop);
  // Starts to watch. `also`: further nodes that are watched and deleted together with this one. If this one
  // is unique and another client deletes any of them, the rest follow at once, so that the lock passes on.
  void begin(std::vector<std::string> also = {});
  // For a caller that enforces its own deadlines: replaces before_expiry by another policy after begin(). The
  // heartbeat continues. No other thread may use the handle yet.
  void change_policy(LossPolicy policy);
  // end() creates and deletes each node's release_marker() in the transaction that deletes the nodes. Only
  // for the first node of a queue, and only if no other node will take over its number.
  void announce_release() { announces_release_ = true; }
  // Deletes the nodes, and retries after a lost connection. May be called more than once.
  Async<ErrorCode> end();
  // True if end() has found that a unique node or its session was already gone. Only on the executor.
  bool was_missing() const { return removal_.was_missing(); }
  // See Hold::set_data. `holding` may be null.
  static Async<Outcome<Nothing>> set_data(std::shared_ptr<Holding> holding, std::string data, Limits limits);
  const Node& node() const { return node_; }
  const std::vector<std::string>& also() const { return also_; }
  std::stop_token lost() const { return lost_.get_token(); }
  bool is_lost() const;
  void mark_lost() { lost_.request_stop(); }
  // Triggered when end() starts.
  std::stop_token released() const { return released_.get_token(); }
  // Null unless the policy is before_expiry. Constant after begin() and change_policy().
  const std::shared_ptr<const ConfirmedPeriod>& period() const { return period_; }
  // See Hold::keep_until_released.
  void keep() { kept_ = true; }
  bool is_kept() const { return kept_; }
  const ClientPtr& client() const { return zk_; }

 private:
  Async<bool> remove_together(bool with_markers);
  void watch_session();
  void watch(const std::string& path);
  void on_state(client::ConnectionState state);
  void on_node_missing();
  void look(const std::string& path);
  void looked(const Outcome<client::NodeData>& node);

  const ClientPtr zk_;
  Node node_;
  LossPolicy policy_;
  const OnData on_data_;
  std::vector<std::string> also_;
  bool announces_release_ = false;
  bool is_node_missing_ = false;
  client::RemovalEvidence removal_;
  std::stop_source lost_;
  std::stop_source released_;
  std::atomic<bool> kept_ = false;
  std::shared_ptr<SessionHeartbeat> heartbeat_;
  std::shared_ptr<const ConfirmedPeriod> period_;
  std::optional<std::stop_callback<std::function<void()>>> on_period_over_;
  client::Subscription states_;
  std::vector<client::Subscription> events_;
};

class Hold {
  struct Share;

 public:
  using IsLockHandle = void;
  // Refers to a handle without keeping its lock.
  using Reference = std::weak_ptr<Share>;
  Hold() = default;
  explicit Hold(std::shared_ptr<Holding> holding);
  Hold(Hold&&) = default;
  Hold& operator=(Hold&&) = default;
  ~Hold() = default;

  // False for an empty handle: default-constructed, moved from, or after release(). A lost one is not empty.
  explicit operator bool() const& { return share_ != nullptr; }
  // True also for an empty handle. With LossPolicy::before_expiry it reads the clock, so it is correct
  // immediately after a pause of the process.
  bool is_lost() const { return !share_ || share_->holding->is_lost(); }

  // The next four functions require a handle that is not empty.
  // The fencing token: the zxid that created the node. It increases from one holder to the next.
  Zxid fence() const& { return share_->holding->node().fence; }
  const std::string& path() const { return share_->holding->node().path; }
  // Triggered on the client's executor after a loss. It can lag behind is_lost().
  std::stop_token lost() const& { return share_->holding->lost(); }
  // Exempts this handle from "Asking again" above.
  void keep_until_released() const { share_->holding->keep(); }

  // The compiler warns if these are called on a temporary handle.
  PADDOCK_DROPS_LOCK explicit operator bool() && { return share_ != nullptr; }
  PADDOCK_DROPS_LOCK Zxid fence() && { return std::as_const(*this).fence(); }
  PADDOCK_DROPS_LOCK std::stop_token lost() && { return std::as_const(*this).lost(); }

  Reference reference() const { return share_; }
  // Another handle of the same node. Empty if all were released.
  static Hold again(const Reference& reference);
  // Empties the handle. If it was the node's last one, deletes the node and waits for the result. After
  // operation_timeout the client still deletes it. The destructor does the same without waiting.
  Async<Outcome<Nothing>> release(Limits limits = {});
  // Replaces the identifier that other contenders see, and keeps the hold and its fence. no_node: it is
  // released or lost. bad_arguments: it belongs to an item of a LockingQueue.
  Async<Outcome<Nothing>> set_data(std::string data, Limits limits = {});
  const std::shared_ptr<Holding>& holding() const { return share_->holding; }

 private:
  struct Share {
    explicit Share(std::shared_ptr<Holding> held) : holding(std::move(held)) {}
    ~Share();
    std::shared_ptr<Holding> holding;
  };
  std::shared_ptr<Share> share_;
};

}  // namespace paddock::recipes
