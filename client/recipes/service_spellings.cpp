#include "client/recipes/service_spellings.h"

#include <algorithm>
#include <utility>

#include "client/recipes/hold.h"
#include "protocol/base/paths.h"
#include "protocol/base/text.h"

namespace paddock::recipes {

std::vector<std::string> service_directories(const std::string& path,
                                             const std::vector<std::string>& children) {
  const std::string base(parent_path(path));
  const std::string name = to_lower(last_component(path));
  std::vector<std::string> paths{path};
  for (const std::string& child : children) {
    if (child != last_component(path) && to_lower(child) == name) paths.push_back(child_path(base, child));
  }
  return paths;
}

bool reserves_name(const std::vector<client::OwnedAcl>& acl) {
  return std::none_of(acl.begin(), acl.end(), [](const client::OwnedAcl& entry) {
    return entry.scheme == "world" && (entry.perms & client::kPermCreate) != 0;
  });
}

Async<Outcome<Spellings>> read_spellings(ClientPtr zk, std::vector<std::string> paths, Limits limits) {
  Outcome<Spellings> found;
  for (const std::string& path : paths) {
    const auto get_acl = [zk, path, limits] { return zk->under(limits).async_get_acl(path, use_awaitable); };
    const auto acl = co_await client::retried(get_acl);
    if (acl.err == ErrorCode::no_node || acl.err == ErrorCode::no_auth) continue;
    if (!acl) co_return Outcome<Spellings>{acl.err, {}, acl.cause};
    found.value.readable.push_back(path);
    if (reserves_name(acl.value.first)) found.value.owner.add_reserved(path, acl.value.second.czxid);
  }
  co_return found;
}

Async<std::string> find_name_conflict(ClientPtr zk, std::string path, Limits limits) {
  const auto exists = [zk, path, limits] {
    return zk->under(limits).async_exists(path, false, use_awaitable);
  };
  const Outcome<client::Stat> own = co_await client::retried(exists);
  if (own.err != ErrorCode::no_node) co_return std::string();
  const auto list = [zk, base = std::string(parent_path(path)), limits] {
    return zk->under(limits).async_children(base, false, use_awaitable);
  };
  const Outcome<client::Children> children = co_await client::retried(list);
  std::vector<std::string> others = service_directories(path, children.value.names);
  others.erase(others.begin());
  const Outcome<Spellings> read = co_await read_spellings(zk, others, limits);
  const services::NameOwner& owner = read.value.owner;
  if (owner.exists()) {
    co_return "lookups ignore letter case, and " + owner.directory() +
        " has reserved this name; choose another name, or use that spelling";
  }
  // Its owner could make it readable at any time, and would then take the name over.
  const auto is_private = [&](const std::string& other) {
    return std::ranges::count(read.value.readable, other) == 0;
  };
  if (const auto other = std::ranges::find_if(others, is_private); read && other != others.end())
    co_return "lookups ignore letter case, and " + *other +
        " is private to another client; choose another name";
  if (read.value.readable.empty() || !reserves_name(zk->acl_for(path))) co_return std::string();
  co_return "lookups ignore letter case, so this service would hide " + read.value.readable.front() +
      "; choose another name, use that spelling, or delete that znode if it is unused";
}

}  // namespace paddock::recipes
