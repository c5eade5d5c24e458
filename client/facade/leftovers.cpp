#include "client/facade/leftovers.h"

#include <fmt/format.h>

#include <map>
#include <vector>

#include "client/recipes/cleanup.h"
#include "client/recipes/kept_path.h"
#include "client/recipes/own_node.h"
#include "client/recipes/watch_end.h"
#include "protocol/base/paths.h"

namespace paddock::facade {

using client::Async;
using client::Nothing;
using client::Outcome;

struct Leftovers::Nodes {
  explicit Nodes(client::ClientPtr client) : zk(std::move(client)) {}

  // Stops at the first refusal, because all nodes of a directory share its ACL.
  static Async<Outcome<Nothing>> clear(std::shared_ptr<Nodes> self, std::vector<std::string> directories) {
    for (const std::string& directory : directories) {
      while (self->by_directory.contains(directory)) {
        const std::string node = self->by_directory[directory].begin()->first;
        const SessionId owner = self->by_directory[directory].begin()->second;
        const recipes::IsMeant is_ours = [owner](const client::Stat& stat) {
          return stat.ephemeral_owner == owner.value;
        };
        if (owner == self->zk->session_id()) {
          const auto path = recipes::KeptPath::of(self->zk, node);  // the member may have joined again
          const ErrorCode err = co_await path->drop_unless_kept(is_ours);
          if (err != ErrorCode::ok) co_return Outcome<Nothing>{err, {}};
        }
        self->by_directory[directory].erase(node);
        if (self->by_directory[directory].empty()) self->by_directory.erase(directory);
      }
    }
    co_return Outcome<Nothing>{};
  }

  // No event reports the change of an ACL.
  static Async<void> retry(std::shared_ptr<Nodes> self) {
    while (!self->by_directory.empty() && !self->zk->ended()) {
      co_await client::pause_ms(self->zk->executor(), recipes::kLookAgainMs, std::stop_token());
      const auto known = self->by_directory;
      for (const auto& entry : known) {
        const std::vector<std::string> one(1, entry.first);
        co_await clear(self, one);
      }
    }
    self->is_retrying = false;
  }

  const client::ClientPtr zk;
  std::map<std::string, std::map<std::string, SessionId>> by_directory;  // the nodes with their sessions
  bool is_retrying = false;
};

Leftovers::Leftovers(const client::ClientPtr& zk, std::function<void(const std::string& warning)> warn)
    : nodes_(std::make_shared<Nodes>(zk)),
      refusals_(recipes::listen_refused_cleanups(zk, [nodes = nodes_, warn = std::move(warn)](
                                                         const recipes::RefusedCleanup& refused) {
        warn(fmt::format("cannot delete {} ({}); {}", refused.node, name_of(refused.err), kLeftoverRemedy));
        nodes->by_directory[std::string(parent_path(refused.node))][refused.node] = nodes->zk->session_id();
        if (!std::exchange(nodes->is_retrying, true))
          boost::asio::co_spawn(nodes->zk->executor(), Nodes::retry(nodes), boost::asio::detached);
      })) {}

bool Leftovers::is_empty() const {
  return nodes_->by_directory.empty();
}

Async<Outcome<Nothing>> Leftovers::clear(const std::vector<std::string>& directories, client::Limits limits) {
  const auto work = [nodes = nodes_, directories](const std::stop_token&) {
    return Nodes::clear(nodes, directories);
  };
  return client::abandonable<Nothing>(nodes_->zk, std::move(limits), work);
}

}  // namespace paddock::facade
