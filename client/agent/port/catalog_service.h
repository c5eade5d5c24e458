// CatalogService: answers the catalog and health endpoints with the server's Catalog and ConsulApi, which it
// feeds from a Mirror of the services. It passes on snapshots only, so an instance that is replaced in one
// multi is never missing. The mirror is opened by the first query: an agent that only registers needs none.
//
// Owner: the agent. Thread: the client's executor.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "client/agent/port/clock.h"
#include "client/agent/port/mirror.h"
#include "client/agent/requests.h"
#include "server/discovery/consul/consul_api.h"

namespace paddock::agent {

class CatalogService {
 public:
  // `zk` must outlive it. `servers`: not empty.
  CatalogService(Connection& zk, std::string base, const NodeInfo& node,
                 const std::vector<client::HostPort>& servers);

  // Returns a function that withdraws the query, for when its client has gone; null if it is answered.
  std::function<void()> query(const http::Target& target, Respond respond);
  void tick();

 private:
  catalog::NodeUpdate update_of(const std::string& path) const;
  void take_changes();
  void apply(const catalog::UpdateBatch& batch);
  void start_read();

  Connection& zk_;
  const std::string base_;
  catalog::Catalog catalog_;
  catalog::ConsulApi api_;
  catalog::EnsembleInfo ensemble_;
  client::Subscription states_;
  std::shared_ptr<Mirror> mirror_;
  uint64_t generation_ = 0;  // of the mirror, when the catalog last got a snapshot
  std::set<std::string> changed_;
  std::optional<uint64_t> confirmation_;
};

}  // namespace paddock::agent
