// BlockingClient: the thread-safe client for programs without an event loop. Each call waits for its result.
// client/recipes/blocking.h has the matching locks, elections and other recipes.
//
//   BlockingClient zk("127.0.0.1:2181", {.renew_sessions = true});
//   Outcome<NodeData> node = zk.get("/greeting", std::chrono::seconds(5));
//
// Thread rule: any number of threads may call any function at the same time. Listeners run on a callback
// thread, one at a time, and may make blocking calls. A state listener that has waited 100 ms for the others
// runs beside them on another thread. An exception that leaves a listener terminates the program. Only code
// that runs on the client's own thread (run(), call(), callbacks of client()) cannot wait: there a blocking
// call returns invalid_callback at once.
//
// After fork() the client, its session and its locks stay with the parent. In the child, every call that
// returns an Outcome fails with Outcome::forked(), guards count as lost, and close() and the destructors do
// nothing. The child may create clients of its own.
//
// Failure: as in client.h. `limits` end a wait with operation_timeout; a request that was sent may still take
// effect.
#pragma once

#include <boost/asio/io_context.hpp>
#include <functional>
#include <future>
#include <memory>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include "client/blocking_loop.h"
#include "client/coroutine.h"
#include "client/helpers.h"
#include "client/pipelined_reads.h"

namespace paddock::client {

class BlockingClient {
 public:
  // Connects in the background: calls wait for the first session as for any other.
  explicit BlockingClient(const ConnectString& servers, ClientOptions options = {});
  // Throws std::invalid_argument if parse_connect_string() rejects `servers`.
  explicit BlockingClient(std::string_view servers, ClientOptions options = {});
  // Calls close(). Recipes, guards and subscriptions of paddock::blocking may outlive the client.
  ~BlockingClient();
  BlockingClient(const BlockingClient&) = delete;
  BlockingClient& operator=(const BlockingClient&) = delete;

  // --- Znodes

  Outcome<Created> create(std::string path, NewData data, CreateOptions options = {}, Limits limits = {});
  Outcome<Nothing> remove(std::string path, int32_t version = -1, Limits limits = {});
  Outcome<Stat> exists(std::string path, Limits limits = {});
  Outcome<NodeData> get(std::string path, Limits limits = {});
  Outcome<Stat> set(std::string path, NewData data, int32_t version = -1, Limits limits = {});
  Outcome<Children> children(std::string path, Limits limits = {});
  Outcome<TransactionResults> commit(Transaction transaction, Limits limits = {});
  Outcome<Nothing> sync(std::string path, Limits limits = {});
  Outcome<std::vector<std::string>> ephemerals(std::string prefix = "/", Limits limits = {});
  Outcome<int32_t> count_descendants(std::string path, Limits limits = {});
  Outcome<std::string> raw(OpCode type, std::string body, Limits limits = {});

  // Linearizable reads (Client::freshly).
  class Fresh {
   public:
    Outcome<Stat> exists(std::string path, Limits limits = {}) const;
    Outcome<NodeData> get(std::string path, Limits limits = {}) const;
    Outcome<Children> children(std::string path, Limits limits = {}) const;
    Outcome<std::pair<std::vector<OwnedAcl>, Stat>> get_acl(std::string path, Limits limits = {}) const;

   private:
    friend class BlockingClient;
    explicit Fresh(BlockingClient& client) : client_(&client) {}
    BlockingClient* client_;
  };
  // Requires: the client outlives it.
  Fresh fresh() { return Fresh(*this); }

  // --- The functions of helpers.h

  Outcome<Nothing> ensure_path(std::string path, Limits limits = {});
  Outcome<std::vector<std::string>> list_tree(std::string path, Limits limits = {});
  Outcome<Nothing> remove_tree(std::string path, Limits limits = {});
  Outcome<Nothing> create_with_parents(std::string path, std::string data, CreateOptions options = {},
                                       Limits limits = {});
  Outcome<Nothing> create_or_set(std::string path, std::string data, Limits limits = {});
  Outcome<Created> create_protected(ProtectedNode node);
  // `change` runs on the calling thread, again after each conflict.
  Outcome<NodeData> update(const std::string& path, const Change& change, const Limits& limits = {});

  // --- The functions of pipelined_reads.h

  ReadResults<NodeData> get_each(std::vector<std::string> paths, Limits limits = {});
  ReadResults<Children> list_each(std::vector<std::string> paths, Limits limits = {});
  ReadResults<Stat> stat_each(std::vector<std::string> paths, Limits limits = {});

  // --- ACLs and authentication

  Outcome<std::pair<std::vector<OwnedAcl>, Stat>> get_acl(std::string path, Limits limits = {});
  Outcome<Stat> set_acl(std::string path, std::vector<OwnedAcl> acl, int32_t version = -1,
                        Limits limits = {});
  Outcome<Nothing> add_auth(std::string scheme, std::string data, Limits limits = {});
  Outcome<std::vector<Identity>> who_am_i(Limits limits = {});

  // --- Watches
  //
  // After a Subscription of this class has ended, its listener is not running and is not called again. The
  // destructor waits for a running listener, so do not hold a mutex that the listener needs.

  using EventListener = std::function<void(const Event&)>;
  // Sets a persistent watch and calls `listener` for its events. The watch ends with the subscription. With
  // ClientOptions::renew_sessions it is set again in each new session. Changes during a disconnection have no
  // events.
  [[nodiscard]] Outcome<Subscription> watch(const std::string& path, EventListener listener,
                                            AddWatchMode mode = AddWatchMode::persistent, Limits limits = {});
  // These set one-time watches. The events go to the listeners below, so subscribe first.
  Outcome<Stat> exists_and_watch(std::string path, Limits limits = {});
  Outcome<NodeData> get_and_watch(std::string path, Limits limits = {});
  Outcome<Children> children_and_watch(std::string path, Limits limits = {});
  Outcome<Nothing> add_watch(std::string path, AddWatchMode mode, Limits limits = {});
  Outcome<Nothing> remove_watches(std::string path, WatcherType type = WatcherType::any, Limits limits = {});
  // The events of all watches, of one znode, or of a znode and its descendants. These set no watch.
  [[nodiscard]] Subscription listen_events(EventListener listener);
  [[nodiscard]] Subscription listen_events(const std::string& path, EventListener listener);
  [[nodiscard]] Subscription listen_events_below(const std::string& path, EventListener listener);

  // --- The session

  [[nodiscard]] Subscription listen_state(std::function<void(const ConnectionState&)> listener);
  // operation_timeout: not connected in time; session_expired: it never will be.
  Outcome<Nothing> wait_connected(Limits limits = {});
  // Ends the session and with it the waits of all threads. Waits at most 2 s for the server's answer.
  void close();
  void set_servers(std::vector<HostPort> hosts);
  ConnectionState connection_state() const;
  SessionId session_id() const;
  SessionHandle session_handle() const;
  std::chrono::milliseconds session_timeout() const;
  std::string last_error() const;
  // True in a child process that has this object from fork().
  bool is_inherited() const { return loop_->is_inherited(); }

  // --- The asynchronous interface

  // Calls `start` on the client's thread and waits for the Async<T> that it returns, for any T. Rethrows what
  // either throws.
  template <class Start>
  auto run(Start start) {
    return loop_->run(start);
  }
  // The same for a plain function: zk.call([&] { return provider.pick(); }).
  template <class Function>
  auto call(Function function) {
    return loop_->call(function);
  }
  // For coroutines and asynchronous recipes, on its executor. Requires: copies of it, and the recipes and
  // Holds that were made with it, are gone before this object is. What they still do then is cut off.
  const ClientPtr& client() const { return loop_->client(); }
  // For classes that add blocking operations, such as those of paddock::blocking.
  const std::shared_ptr<BlockingLoop>& loop() const { return loop_; }

 private:
  const std::shared_ptr<BlockingLoop> loop_;
};

}  // namespace paddock::client
