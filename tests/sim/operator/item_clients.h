// The clients of an operator run. Each adds and lists items, one request at a time, and reports the responses
// to a ViewChecker. An item is a child of the root for ZooKeeper, and a key for etcd.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "client/session/session.h"
#include "tests/sim/etcd/port.h"
#include "tests/sim/operator/view_checker.h"

namespace paddock::sim {

Items znode_items(const znode::State& state);
Items etcd_items(const znode::State& state);

class ItemClient {
 public:
  enum class Action { write, linearizable_read, local_read };

  virtual ~ItemClient() = default;
  // Takes one step towards the request: it may have to connect to `server` first, or wait for a response.
  virtual void act(EtcdPort& server, Action action) = 0;
  // Gives up the connection and the request in flight.
  virtual void leave() = 0;

  size_t writes() const { return writes_; }
  size_t linearizable_reads() const { return linearizable_reads_; }

 protected:
  ItemClient(World& world, ViewChecker& checker) : world_(world), checker_(checker) {}

  // Returns the action to send. The first read of a connection is linearizable.
  Action begin(Action action);
  void succeeded(const Items& items, int64_t position);

  World& world_;
  std::optional<Action> in_flight_;
  Item item_ = 0;                             // of the last write
  std::optional<ViewChecker::Start> synced_;  // of the last linearizable read on this connection

 private:
  ViewChecker& checker_;
  ViewChecker::Start start_;
  size_t writes_ = 0;
  size_t linearizable_reads_ = 0;
};

class ZnodeClient final : public ItemClient, private ClientEnd {
 public:
  ZnodeClient(World& world, ViewChecker& checker, Machine machine)
      : ItemClient(world, checker), machine_(machine) {}

  void act(EtcdPort& server, Action action) override;
  void leave() override;

 private:
  void connected() override;
  void received(const std::string& bytes) override;
  void disconnected() override;
  Now now() const { return {world_.scheduler.now(), {}}; }
  void connect(Server& server);
  void submit(Action action);
  void exchange();

  const Machine machine_;
  std::unique_ptr<client::Session> session_;
  std::shared_ptr<Connection> connection_;
  ClientPort* port_ = nullptr;
  uint64_t tag_ = 0;
};

class KeyClient final : public ItemClient {
 public:
  KeyClient(World& world, ViewChecker& checker) : ItemClient(world, checker) {}

  void act(EtcdPort& server, Action action) override;
  void leave() override;

 private:
  void take_response();

  EtcdPort* port_ = nullptr;
  uint64_t life_ = 0;  // of that server's process
  etcd::testing::Exchange* call_ = nullptr;
  Instant deadline_;
};

}  // namespace paddock::sim
