#include "client/program/shell/trees/server_past.h"

#include <utility>

#include "client/program/shell/trees/sequence_counter.h"
#include "client/program/shell/trees/zk_past.h"

namespace paddock::client::shell {

Outcome<int64_t> current_zxid(Connection& zk, const std::string& path) {
  return zk.call<int64_t>([path](Client& client, Callback<int64_t> done) {
    client.exists(path, false, [&client, done = std::move(done)](const Outcome<Stat>& found) {
      done({found.err, client.session_handle().last_zxid.value});
    });
  });
}

std::optional<PastView> ServerPast::query(PastQuery request) {
  if (!is_usable_.has_value()) {
    // Only ZooKeeper is known to keep a session after a request that it does not know.
    const auto traits = probe_server(zk_);
    is_usable_ = traits && traits.value.rule == CounterRule::zookeeper;
  }
  if (!*is_usable_) return std::nullopt;
  request.at.zxid = zxid_;
  request.chroot = chroot_;
  auto view = zk_.call<PastView>([request](Client& client, Callback<PastView> done) {
    client::ask_past(client, request, std::move(done));
  });
  // Apache ZooKeeper closes the connection, which may fail one more request.
  if (view.err == ErrorCode::unimplemented) zk_.exists("/");
  const size_t count = view.value.nodes.size();
  if (view && view.value.reach == PastReach::reached && count > 0 && count <= request.paths.size())
    return std::move(view.value);
  is_usable_ = false;
  return std::nullopt;
}

std::vector<tree::Node> ServerPast::nodes(const std::vector<std::string>& paths) {
  PastQuery request;
  request.paths = paths_at_once(paths, 0);
  std::vector<tree::Node> found;
  for (NodeVersion& version : query(std::move(request)).value_or(PastView()).nodes) {
    const tree::State state = version.presence == Presence::present  ? tree::State::readable
                              : version.presence == Presence::absent ? tree::State::absent
                                                                     : tree::State::hidden;
    found.push_back({.path = paths[found.size()],
                     .data = std::move(version.data),
                     .acl = std::move(version.acl),
                     .stat = version.stat,
                     .state = state,
                     .has_stat = state == tree::State::readable});
  }
  return found;
}

std::optional<std::vector<std::string>> ServerPast::children(const std::string& path) {
  PastQuery request;
  request.task = PastTask::children;
  request.paths = {path};
  std::vector<std::string> names;
  for (;;) {
    const std::optional<PastView> page = query(request);
    if (!page || page->nodes.front().presence != Presence::present) return std::nullopt;
    names.insert(names.end(), page->names.begin(), page->names.end());
    if (!page->more) return names;
    if (page->names.empty()) return std::nullopt;
    request.after = names.back();
  }
}

}  // namespace paddock::client::shell
