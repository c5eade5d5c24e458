#include "client/recipes/private_locks.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <array>

#include "protocol/base/paths.h"

namespace paddock::recipes {
namespace {

bool lets_anyone_delete(const std::vector<client::OwnedAcl>& acl) {
  return std::any_of(acl.begin(), acl.end(), [](const client::OwnedAcl& entry) {
    return entry.scheme == "world" && (entry.perms & client::kPermDelete) != 0;
  });
}

}  // namespace

std::string host_and_pid() {
  std::array<char, 256> host{};
  ::gethostname(host.data(), host.size() - 1);
  return fmt::format("{}:{}", host.data(), ::getpid());
}

void share_lock_parents(client::ClientOptions& options) {
  std::vector<client::OwnedAcl> shared = options.default_acl;
  shared.push_back(client::world_acl(client::kPermCreate | client::kPermRead));
  options.acl_provider = [shared](const std::string& path) {
    const bool is_shared = path == "/locks" || path == "/elections" || path == "/semaphores";
    return is_shared ? shared : std::vector<client::OwnedAcl>();
  };
}

client::Async<std::optional<std::string>> open_directory_warning(client::ClientPtr zk, std::string node,
                                                                 client::Limits limits) {
  const std::string directory(parent_path(node));
  if (lets_anyone_delete(zk->acl_for(directory))) co_return std::nullopt;
  const auto acl = co_await zk->under(limits).async_get_acl(directory, client::use_awaitable);
  if (!acl || !lets_anyone_delete(acl.value.first)) co_return std::nullopt;
  co_return "the ACL of " + directory + " lets any client delete the holder's node; change it with setAcl";
}

}  // namespace paddock::recipes
