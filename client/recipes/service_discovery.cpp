#include "client/recipes/service_discovery.h"

#include <algorithm>

#include "client/helpers.h"
#include "client/pipelined_reads.h"
#include "protocol/base/paths.h"

namespace paddock::recipes {
namespace {

using Names = std::vector<std::string>;
using Found = std::optional<ServiceInstance>;

Async<Outcome<Names>> sorted_children(ClientPtr zk, std::string path, Limits limits) {
  const auto list = [zk, path, limits] {
    return zk->under(limits).async_children(path, false, use_awaitable);
  };
  Outcome<client::Children> children = co_await client::retried(list);
  if (children.err == ErrorCode::no_node) co_return Outcome<Names>{};
  std::sort(children.value.names.begin(), children.value.names.end());
  co_return Outcome<Names>{children.err, std::move(children.value.names), limits.cause()};
}

Async<Outcome<client::NodeData>> read_node(ClientPtr zk, std::string path, Limits limits) {
  const auto get = [zk, path, limits] { return zk->under(limits).async_get(path, false, use_awaitable); };
  co_return co_await client::retried(get);
}

}  // namespace

Async<Outcome<Names>> service_names(ClientPtr zk, std::string base, Limits limits) {
  return sorted_children(std::move(zk), std::move(base), std::move(limits));
}

Async<Outcome<std::vector<ServiceInstance>>> service_instances(ClientPtr zk, std::string base,
                                                               std::string name, Limits limits,
                                                               PassedOver passed_over) {
  using All = std::vector<ServiceInstance>;
  const std::string directory = child_path(base, name);
  const Outcome<Names> ids = co_await sorted_children(zk, directory, limits);
  if (!ids) co_return Outcome<All>{ids.err, {}, limits.cause()};
  Names paths;
  for (const std::string& id : ids.value) paths.push_back(child_path(directory, id));
  const client::ReadResults<client::NodeData> nodes = co_await client::get_each(zk, paths, limits);
  if (!nodes) co_return Outcome<All>{nodes.err, {}, nodes.cause};
  Outcome<All> all;
  for (size_t i = 0; i < paths.size(); ++i) {
    const Outcome<client::NodeData>& node = nodes.value[i];
    if (node.err == ErrorCode::no_node) continue;
    if (!node) co_return Outcome<All>{node.err, {}, limits.cause()};
    auto instance = read_instance(node.value.data);
    if (instance) {
      all.value.push_back(std::move(instance).value());
    } else if (passed_over) {
      passed_over(ids.value[i], instance.fault().message);
    }
  }
  co_return all;
}

Async<Outcome<Found>> service_instance(ClientPtr zk, std::string base, std::string name, std::string id,
                                       Limits limits) {
  const Outcome<client::NodeData> node =
      co_await read_node(zk, child_path(child_path(base, name), id), limits);
  if (node.err == ErrorCode::no_node) co_return Outcome<Found>{};
  if (!node) co_return Outcome<Found>{node.err, {}, limits.cause()};
  Found instance = parse_instance(node.value.data);
  const ErrorCode err = instance ? ErrorCode::ok : ErrorCode::marshalling_error;
  co_return Outcome<Found>{err, std::move(instance)};
}

Async<Outcome<Nothing>> remove_service_instance(ClientPtr zk, std::string base, std::string name,
                                                std::string id, Limits limits) {
  const auto remove = [zk, limits, path = child_path(child_path(base, name), id)] {
    return zk->under(limits).async_remove(path, -1, use_awaitable);
  };
  const Outcome<Nothing> removed = co_await client::retried(remove);
  co_return Outcome<Nothing>{
      removed.err == ErrorCode::no_node ? ErrorCode::ok : removed.err, {}, limits.cause()};
}

}  // namespace paddock::recipes
