// The reads and writes of a Connection.
#include <paddock/paddock.h>

#include <algorithm>
#include <chrono>

#include "client/facade/call.h"
#include "client/facade/fenced_commit.h"
#include "protocol/base/paths.h"

namespace paddock::facade {
namespace {

// Errc::no_node: the chroot of the connect string is missing.
Expected<> create_with_parents(const Call& call, const std::string& path, const std::string& data) {
  // A loop, because a path can have more levels than the stack has room for.
  for (std::string_view level = path;;) {
    const bool is_last = level.size() == path.size();
    Expected<> created = commit_fenced(call, {WriteOp::create(std::string(level), is_last ? data : "")});
    if (created.code() == Errc::no_node && level != "/" && parent_path(level) != "/") {
      level = parent_path(level);
      continue;
    }
    if (created.code() == Errc::no_node) return call.creation_error(ErrorCode::no_node);
    // If the outcome for a parent is unknown, the next attempt shows it.
    const bool may_exist =
        created || created.code() == Errc::node_exists || created.code() == Errc::unknown_outcome;
    if (is_last || !may_exist) return created;
    level = std::string_view(path).substr(0, path.find('/', level.size() + 1));
  }
}

NodeInfo node_info(const client::Stat& stat) {
  using Time = std::chrono::system_clock::time_point;
  return {.version = stat.version,
          .children_version = stat.cversion,
          .acl_version = stat.aversion,
          .data_size = stat.data_length,
          .child_count = stat.num_children,
          .owner_session = stat.ephemeral_owner,
          .created_zxid = stat.czxid,
          .modified_zxid = stat.mzxid,
          .children_zxid = stat.pzxid,
          .created = Time(std::chrono::milliseconds(stat.ctime)),
          .modified = Time(std::chrono::milliseconds(stat.mtime))};
}

template <class Body>
Expected<> perform_write(const std::shared_ptr<Core>& core, std::string_view function, std::string_view path,
                         const Timeout& timeout, const Body& body) {
  return perform<void>(core, {function, path, timeout}, body);
}

Expected<> write_one(const std::shared_ptr<Core>& core, std::string_view function, const WriteOp& operation,
                     const Timeout& timeout) {
  return perform_write(core, function, operation.path, timeout,
                       [&](const Call& call) { return commit_fenced(call, {operation}); });
}

}  // namespace
}  // namespace paddock::facade

namespace paddock {
inline namespace v2 {

WriteOp WriteOp::create(std::string path, std::string data) {
  return {Kind::create, std::move(path), std::move(data), std::nullopt};
}

WriteOp WriteOp::set(std::string path, std::string data, Version version) {
  return {Kind::set, std::move(path), std::move(data), version};
}

WriteOp WriteOp::remove(std::string path, Version version) {
  return {Kind::remove, std::move(path), {}, version};
}

WriteOp WriteOp::check(std::string path, Version version) {
  return {Kind::check, std::move(path), {}, version};
}

Expected<Node> Connection::get(std::string_view path, const Timeout& timeout) const {
  return facade::perform<Node>(core_, {"get", path, timeout}, [](const facade::Call& call) -> Expected<Node> {
    auto node = call.read([&] { return call.zk().fresh().get(call.path(), call.limits()); });
    if (!node) return call.error(node.err);
    return Node{std::move(node.value.data), node.value.stat.version};
  });
}

Expected<std::vector<std::string>> Connection::children(std::string_view path, const Timeout& timeout) const {
  using Names = std::vector<std::string>;
  return facade::perform<Names>(
      core_, {"children", path, timeout}, [](const facade::Call& call) -> Expected<Names> {
        auto listed = call.read([&] { return call.zk().fresh().children(call.path(), call.limits()); });
        if (!listed) return call.error(listed.err);
        std::sort(listed.value.names.begin(), listed.value.names.end());
        return std::move(listed.value.names);
      });
}

Expected<NodeInfo> Connection::exists(std::string_view path, const Timeout& timeout) const {
  return facade::perform<NodeInfo>(
      core_, {"exists", path, timeout}, [](const facade::Call& call) -> Expected<NodeInfo> {
        const auto stat = call.read([&] { return call.zk().fresh().exists(call.path(), call.limits()); });
        if (!stat) return call.error(stat.err);
        return facade::node_info(stat.value);
      });
}

Expected<> Connection::create(std::string_view path, std::string_view data, const Timeout& timeout) const {
  return facade::perform_write(core_, "create", path, timeout, [&](const facade::Call& call) {
    return facade::create_with_parents(call, call.path(), std::string(data));
  });
}

Expected<> Connection::set(std::string_view path, std::string_view data, const Timeout& timeout) const {
  return facade::perform_write(core_, "set", path, timeout, [&](const facade::Call& call) {
    for (;;) {
      Expected<> written = facade::commit_fenced(call, {WriteOp::set(call.path(), std::string(data))});
      if (written.code() == Errc::no_node)
        written = facade::create_with_parents(call, call.path(), std::string(data));
      if (written.code() != Errc::node_exists) return written;
    }
  });
}

Expected<> Connection::set(std::string_view path, std::string_view data, std::int32_t version,
                           const Timeout& timeout) const {
  return facade::write_one(core_, "set", WriteOp::set(std::string(path), std::string(data), version),
                           timeout);
}

Expected<> Connection::remove(std::string_view path, const Timeout& timeout) const {
  return facade::write_one(core_, "remove", WriteOp::remove(std::string(path)), timeout);
}

Expected<> Connection::remove(std::string_view path, std::int32_t version, const Timeout& timeout) const {
  return facade::write_one(core_, "remove", WriteOp::remove(std::string(path), version), timeout);
}

Expected<> Connection::multi(const std::vector<WriteOp>& operations, const Timeout& timeout) const {
  if (operations.empty()) return {};
  return facade::perform_write(
      core_, "multi", operations.front().path, timeout,
      [&](const facade::Call& call) { return facade::commit_fenced(call, operations); });
}

}  // namespace v2
}  // namespace paddock
