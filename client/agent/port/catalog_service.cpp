#include "client/agent/port/catalog_service.h"

#include <algorithm>
#include <random>
#include <utility>

#include "protocol/base/paths.h"

namespace paddock::agent {

CatalogService::CatalogService(Connection& zk, std::string base, const NodeInfo& node,
                               const std::vector<client::HostPort>& servers)
    : zk_(zk),
      base_(std::move(base)),
      api_(catalog_, {node.datacenter, node.name, node.version}, kMaxBlockingQueries,
           std::random_device()()) {
  for (const client::HostPort& server : servers) ensemble_.voters.push_back({server.host, server.port});
  // Here the ConsulApi needs to know only whether there is a leader.
  const auto report = [this](const client::ConnectionState& state) {
    catalog::UpdateBatch batch;
    batch.ensemble = ensemble_;
    if (state == client::ConnectionState::connected) batch.ensemble->leader = ensemble_.voters.front();
    apply(batch);
  };
  report(zk.client().connection_state());
  states_ = zk.client().listen_state(report);
}

std::function<void()> CatalogService::query(const http::Target& target, Respond respond) {
  const auto id = api_.handle("GET", target, std::move(respond), monotonic_now());
  start_read();
  if (!id) return nullptr;
  return [this, id = *id] { api_.cancel(id); };
}

void CatalogService::tick() {
  if (mirror_) mirror_->tick();
  api_.expire(monotonic_now());
}

void CatalogService::start_read() {
  if (!api_.take_read_request()) return;
  if (!mirror_) {
    const auto note = [this](const std::string& path, const Node*) {
      if (is_at_or_below(path, base_)) changed_.insert(path);
    };
    mirror_ = Mirror::open(zk_, {base_, 2}, {note, [this] { take_changes(); }});
    mirror_->follow();
  }
  confirmation_ = mirror_->confirm();
}

catalog::NodeUpdate CatalogService::update_of(const std::string& path) const {
  const std::string_view below = std::string_view(path).substr(std::min(path.size(), base_.size() + 1));
  const size_t slash = below.find('/');
  catalog::NodeUpdate update{std::string(below.substr(0, slash))};
  if (slash != std::string_view::npos) update.id = below.substr(slash + 1);
  const Subtree& subtree = mirror_->subtree();
  if (const Node* node = subtree.find(path)) {
    update.zxid = update.id.empty() ? node->stat.pzxid : node->stat.mzxid;
    update.exists = true;
    update.is_readable = !node->is_denied;
    update.created_zxid = node->stat.czxid;
    update.data = node->data;
    return update;
  }
  // A removal has changed the nearest ancestor that still exists.
  for (std::string at = path; at != "/" && update.zxid == 0;) {
    at = std::string(parent_path(at));
    if (const Node* ancestor = subtree.find(at)) update.zxid = ancestor->stat.pzxid;
  }
  return update;
}

void CatalogService::take_changes() {
  const Subtree& subtree = mirror_->subtree();
  const std::set<std::string> changed = std::exchange(changed_, {});
  catalog::UpdateBatch batch;
  if (std::exchange(generation_, mirror_->generation()) != mirror_->generation()) {
    batch.snapshot_zxid = subtree.index();
    batch.nodes.push_back(update_of(base_));
    for (const auto* node : subtree.wanted()) batch.nodes.push_back(update_of(node->first));
    batch.snapshot_nodes = batch.nodes.size();
  } else {
    // As in the tree, parents come before their children and go after them.
    for (const std::string& path : changed) {
      if (subtree.find(path) != nullptr) batch.nodes.push_back(update_of(path));
    }
    for (auto path = changed.rbegin(); path != changed.rend(); ++path) {
      if (subtree.find(*path) == nullptr) batch.nodes.push_back(update_of(*path));
    }
  }
  batch.read_confirmed = confirmation_ && mirror_->has_confirmed(*confirmation_);
  if (batch.read_confirmed) confirmation_.reset();
  apply(batch);
}

void CatalogService::apply(const catalog::UpdateBatch& batch) {
  api_.update(batch, catalog_.apply(batch), monotonic_now());
  start_read();
}

}  // namespace paddock::agent
