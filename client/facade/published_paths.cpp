#include "client/facade/published_paths.h"

#include "protocol/base/paths.h"

namespace paddock::facade {

void PublishedPaths::add(const std::string& instance, const std::stop_token& cleaned_up) {
  std::erase_if(instances_, [](const auto& entry) { return entry.second.stop_requested(); });
  instances_.emplace(instance, cleaned_up);
}

std::vector<client::OwnedAcl> PublishedPaths::acl_for(const std::string& path) const {
  for (auto entry = instances_.lower_bound(path); entry != instances_.end(); ++entry) {
    const auto& [instance, cleaned_up] = *entry;
    if (!instance.starts_with(path)) break;
    if (cleaned_up.stop_requested()) continue;
    const std::string_view service = parent_path(instance);
    if (path == instance || path == service)
      return {client::creator_acl(), client::world_acl(client::kPermRead)};
    // Every application creates its services there.
    if (path == parent_path(service))
      return {client::creator_acl(), client::world_acl(client::kPermCreate | client::kPermRead)};
  }
  return {};
}

}  // namespace paddock::facade
