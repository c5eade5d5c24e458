#include "client/recipes/service_provider.h"

#include <chrono>

#include "protocol/base/paths.h"

namespace paddock::recipes {
namespace {

int64_t now_ms() {
  const auto now = std::chrono::steady_clock::now().time_since_epoch();
  return std::chrono::duration_cast<std::chrono::milliseconds>(now).count();
}

}  // namespace

ServiceProvider::State::State(ProviderOptions how)
    : options(std::move(how)), picker(options.strategy, options.down, std::random_device()()) {}

// By the node's name: a sequential instance does not know its number.
void ServiceProvider::State::changed(TreeCache::Change change, const std::string& id,
                                     const std::string& data) {
  const bool deleted = change == TreeCache::Change::deleted;
  auto instance = deleted ? Result<ServiceInstance>(Fault{}) : read_instance(data);
  if (!instance && !deleted && options.passed_over) options.passed_over(id, instance.fault().message);
  if (instance) {
    instances.insert_or_assign(id, std::move(instance).value());
  } else if (instances.erase(id) == 0) {
    return;
  }
  if (options.on_change) options.on_change(instances);
}

ServiceProvider::ServiceProvider(ClientPtr zk, const std::string& base, const std::string& name,
                                 ProviderOptions options)
    : thread_(zk->thread_check()),
      state_(std::make_shared<State>(std::move(options))),
      cache_(
          zk, child_path(base, name),
          [state = state_, above = child_path(base, name) + "/"](
              TreeCache::Change change, const std::string& path, const client::NodeData& node) {
            if (!path.starts_with(above)) return;  // the name itself
            state->changed(change, path.substr(above.size()), node.data);
          },
          nullptr, 1, TreeCache::Replacement::changed) {}

Async<bool> ServiceProvider::ready(Limits limits) {
  const Outcome<Nothing> loaded = co_await until_ready(limits);
  co_return loaded.err == ErrorCode::ok;
}

std::optional<ServiceInstance> ServiceProvider::pick() {
  thread_.require("ServiceProvider::pick");
  const ServiceInstance* const picked = state_->picker.pick(state_->instances, now_ms());
  return picked ? std::optional(*picked) : std::nullopt;
}

void ServiceProvider::note_error(const ServiceInstance& instance) {
  thread_.require("ServiceProvider::note_error");
  state_->picker.note_error(instance, now_ms());
}

}  // namespace paddock::recipes
