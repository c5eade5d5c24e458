#include "client/helpers.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <random>

#include "client/pipelined_reads.h"
#include "protocol/base/paths.h"

namespace paddock::client {
namespace {

Async<Outcome<Children>> list(ClientPtr zk, std::string path, Limits limits) {
  const auto ask = [zk, path, limits] {
    return zk->under(limits).async_children(path, false, use_awaitable);
  };
  co_return co_await retried(ask);
}

// "/a/z" precedes "/a-b", although '-' is less than '/'.
bool precedes_depth_first(const std::string& a, const std::string& b) {
  const auto rank = [](unsigned char c) { return c == '/' ? 0 : c; };
  return std::ranges::lexicographical_compare(a, b, std::less<>(), rank, rank);
}

bool is_fine(ErrorCode err) {
  return err == ErrorCode::ok || err == ErrorCode::node_exists;
}

// With a chroot it may be missing: whoever asked for a node below it would ask for ever.
Async<Outcome<Nothing>> ensure_root(ClientPtr zk, Limits limits) {
  const auto look = [zk, limits] { return zk->under(limits).async_exists("/", false, use_awaitable); };
  for (;;) {
    const Outcome<Stat> root = co_await retried(look);
    if (root.err == ErrorCode::session_expired && !zk->ended()) continue;
    co_return Outcome<Nothing>{root.err, {}, limits.cause()};
  }
}

}  // namespace

Async<Outcome<Nothing>> ensure_path(ClientPtr zk, std::string path, Limits limits) {
  return ensure_directory(std::move(zk), std::move(path), CreateMode::persistent, std::move(limits));
}

Async<Outcome<Nothing>> ensure_directory(ClientPtr zk, std::string path, CreateMode mode, Limits limits) {
  return ensure_levels(std::move(zk), std::move(path), mode, kAllLevels, std::move(limits));
}

Async<Outcome<Nothing>> ensure_levels(ClientPtr zk, std::string path, CreateMode mode, size_t levels,
                                      Limits limits) {
  if (path == "/") co_return co_await ensure_root(zk, limits);
  if (levels == 0) mode = CreateMode::persistent;
  const size_t levels_above = levels == 0 ? 0 : levels - 1;
  const auto ask = [zk, path, mode, limits] {
    const CreateOptions options(mode);
    return zk->under(limits).async_create(path, "", options, use_awaitable);
  };
  const auto look = [zk, path, limits] { return zk->under(limits).async_exists(path, false, use_awaitable); };
  for (;;) {
    const Outcome<Created> created = co_await retried(ask);
    if (is_fine(created.err)) co_return Outcome<Nothing>{};
    if (created.err == ErrorCode::session_expired && !zk->ended()) continue;
    if (created.cancelled()) co_return Outcome<Nothing>{created.err, {}, created.cause};
    if (created.err != ErrorCode::no_node) {
      // A create can be refused even though the node exists, so check.
      const Outcome<Stat> there = co_await retried(look);
      co_return Outcome<Nothing>{there ? ErrorCode::ok : created.err, {}, limits.cause()};
    }
    const std::string parent(parent_path(path));
    const Outcome<Nothing> above = co_await ensure_levels(zk, parent, mode, levels_above, limits);
    if (!above) co_return above;
  }
}

Async<Outcome<std::vector<std::string>>> list_tree(ClientPtr zk, std::string path, Limits limits) {
  using Paths = std::vector<std::string>;
  Outcome<Paths> found;
  for (Paths level(1, path); !level.empty();) {
    const ReadResults<Children> lists = co_await list_each(zk, level, limits);
    if (!lists) co_return Outcome<Paths>{lists.err, {}, lists.cause};
    Paths below;
    for (size_t i = 0; i < level.size(); ++i) {
      const Outcome<Children>& children = lists.value[i];
      if (children.err == ErrorCode::no_node && level[i] != path) continue;
      if (!children) co_return Outcome<Paths>{children.err, {}};
      for (const std::string& name : children.value.names) below.push_back(child_path(level[i], name));
      found.value.push_back(std::move(level[i]));
    }
    level = std::move(below);
  }
  std::sort(found.value.begin(), found.value.end(), precedes_depth_first);
  co_return found;
}

Async<Outcome<Nothing>> remove_tree(ClientPtr zk, std::string path, Limits limits) {
  const auto remove = [zk, path, limits] { return zk->under(limits).async_remove(path, -1, use_awaitable); };
  for (;;) {
    const Outcome<Nothing> removed = co_await retried(remove);
    if (removed.err == ErrorCode::no_node) co_return Outcome<Nothing>{};
    if (removed.err != ErrorCode::not_empty) co_return removed;
    const Outcome<Children> children = co_await list(zk, path, limits);
    if (children.err == ErrorCode::no_node) co_return Outcome<Nothing>{};
    if (!children) co_return Outcome<Nothing>{children.err, {}, limits.cause()};
    for (const std::string& name : children.value.names) {
      const Outcome<Nothing> below = co_await remove_tree(zk, child_path(path, name), limits);
      if (!below) co_return below;
    }
  }
}

Async<bool> is_for_later(ClientPtr zk, ErrorCode err) {
  constexpr int64_t kPause_ms = 200;
  const bool later =
      err == ErrorCode::throttled_op || err == ErrorCode::system_error || err == ErrorCode::not_read_only;
  if (later) co_await pause_ms(zk->executor(), kPause_ms, std::stop_token());
  co_return later;
}

void RemovalEvidence::add(ErrorCode result) {
  if (may_have_deleted_) return;
  if (result == ErrorCode::no_node || result == ErrorCode::session_expired) was_missing_ = true;
  may_have_deleted_ = result == ErrorCode::ok || result == ErrorCode::connection_loss;
}

Async<ErrorCode> remove_surely(ClientPtr zk, std::string path) {
  return remove_with_evidence(std::move(zk), std::move(path), nullptr);
}

Async<ErrorCode> remove_with_evidence(ClientPtr zk, std::string path, RemovalEvidence* evidence) {
  for (;;) {
    const Outcome<Nothing> removed = co_await zk->async_remove(path, -1, use_awaitable);
    if (evidence != nullptr) evidence->add(removed.err);
    if (removed || removed.err == ErrorCode::no_node) co_return ErrorCode::ok;
    const bool later = co_await is_for_later(zk, removed.err);
    if (later) continue;
    const bool again = removed.err == ErrorCode::connection_loss || removed.err == ErrorCode::session_expired;
    if (!again || zk->ended()) co_return removed.err;
  }
}

void remove_later(ClientPtr zk, const std::string& path) {
  boost::asio::co_spawn(zk->executor(), remove_surely(zk, path), boost::asio::detached);
}

Async<ErrorCode> create_with_parents(ClientPtr zk, std::string path, std::string data, CreateOptions options,
                                     Limits limits) {
  const auto create = [zk, path, data, options, limits] {
    return zk->under(limits).async_create(path, data, options, use_awaitable);
  };
  for (;;) {
    const Outcome<Created> created = co_await retried(create);
    if (created.err != ErrorCode::no_node) co_return created.err;
    const std::string parent(parent_path(path));
    const Outcome<Nothing> above = co_await ensure_path(zk, parent, limits);
    if (!above) co_return above.err;
  }
}

Async<Outcome<Nothing>> create_or_set(ClientPtr zk, std::string path, std::string data, Limits limits) {
  const auto set = [zk, path, data, limits] {
    return zk->under(limits).async_set(path, data, -1, use_awaitable);
  };
  const CreateOptions options;
  for (;;) {
    const Outcome<Stat> changed = co_await retried(set);
    if (changed.err != ErrorCode::no_node) co_return Outcome<Nothing>{changed.err, {}, limits.cause()};
    const ErrorCode err = co_await create_with_parents(zk, path, data, options, limits);
    if (err != ErrorCode::node_exists) co_return Outcome<Nothing>{err, {}, limits.cause()};
  }
}

Async<Outcome<NodeData>> update(ClientPtr zk, std::string path, Change change, Limits limits) {
  const auto read = [zk, path, limits] { return zk->under(limits).async_get(path, false, use_awaitable); };
  for (;;) {
    Outcome<NodeData> node = co_await retried(read);
    if (!node) co_return node;
    std::optional<std::string> data = change(node.value);
    if (!data) co_return node;
    const Outcome<Stat> set =
        co_await zk->under(limits).async_set(path, *data, node.value.stat.version, use_awaitable);
    if (set.err == ErrorCode::bad_version) continue;
    node.err = set.err;
    node.value.data = std::move(*data);
    node.value.stat = set.value;
    node.cause = set.cause;
    co_return node;
  }
}

namespace {

// The reply was lost: is the node there, and is it ours? Nothing: it has to be created (again). There may be
// several: what an earlier session asked for can come about after the question whether it has, and it was
// asked for again.
Async<std::optional<Outcome<Created>>> find_again(ClientPtr zk, ProtectedNode node, SessionId creator) {
  // The server of the new connection may not have seen yet what the old one did.
  const auto sync = [zk, directory = node.directory] { return zk->async_sync(directory, use_awaitable); };
  co_await retried(sync);
  const Outcome<Children> children = co_await list(zk, node.directory, {});
  std::optional<Outcome<Created>> found;
  for (const std::string& name : children.value.names) {
    if (!name.starts_with(node.prefix)) continue;
    const std::string path = child_path(node.directory, name);
    const auto look = [zk, path] { return zk->async_exists(path, false, use_awaitable); };
    const Outcome<Stat> stat = co_await retried(look);
    if (stat.err == ErrorCode::no_node) continue;
    if (!stat) co_return Outcome<Created>{stat.err, {}};
    const bool ephemeral = stat.value.ephemeral_owner != 0;
    const bool ours =
        !ephemeral || (stat.value.ephemeral_owner == creator.value && creator == zk->session_id());
    if (ours && (!found || !*found)) {
      found = Outcome<Created>{ErrorCode::ok, {path, stat.value}};
    } else {
      co_await remove_surely(zk, path);
      if (!found) found = Outcome<Created>{ErrorCode::session_expired, {}};
    }
  }
  if (found) co_return found;
  if (children || children.err == ErrorCode::no_node) co_return std::nullopt;
  co_return Outcome<Created>{children.err, {}};
}

Async<Outcome<Created>> create_or_find(ClientPtr zk, ProtectedNode node) {
  const std::string path = child_path(node.directory, node.prefix + node.rest);
  for (;;) {
    const SessionId creator = zk->session_id();
    const Outcome<Created> created = co_await zk->async_create(path, node.data, node.options, use_awaitable);
    if (created.err == ErrorCode::no_node) {
      const Outcome<Nothing> above =
          co_await ensure_levels(zk, node.directory, node.parent_mode, node.parent_levels);
      if (!above) co_return Outcome<Created>{above.err, {}};
    } else if (created.err == ErrorCode::connection_loss) {
      const auto found = co_await find_again(zk, node, creator);
      if (found) co_return *found;
    } else {
      co_return created;
    }
  }
}

}  // namespace

Async<Outcome<Created>> create_protected(ClientPtr zk, ProtectedNode node) {
  const auto work = [zk, node](std::stop_token abandoned) -> Async<Outcome<Created>> {
    Outcome<Created> created = co_await create_or_find(zk, node);
    if (created && abandoned.stop_requested()) co_await remove_surely(zk, created.value.path);
    co_return created;
  };
  return abandonable<Created>(zk, Limits(), work);
}

std::string make_guid() {
  std::random_device device;
  std::string guid;
  for (int i = 0; i < 4; ++i) guid += fmt::format("{:08x}", static_cast<uint32_t>(device()));
  return guid;
}

std::string with_dashes(const std::string& guid) {
  return guid.substr(0, 8) + "-" + guid.substr(8, 4) + "-" + guid.substr(12, 4) + "-" + guid.substr(16, 4) +
         "-" + guid.substr(20);
}

}  // namespace paddock::client
