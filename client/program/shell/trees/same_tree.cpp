#include "client/program/shell/trees/same_tree.h"

#include <algorithm>

#include "client/helpers.h"
#include "client/program/shell/trees/subtree.h"
#include "protocol/base/paths.h"

namespace paddock::client::shell {
namespace {

// `whole` as that connection sees it. Requires: it is at or below the chroot.
std::string seen_by(const Seat& seat, const std::string& whole) {
  const std::string path = whole.substr(seat.chroot.size());
  return path.empty() ? "/" : path;
}

// Both have the same node there, as far as reading can tell.
bool look_the_same(const Seat& a, const Seat& b, const std::string& whole) {
  constexpr int kTries = 3;  // it may change between two looks
  for (int i = 0; i < kTries; ++i) {
    const auto before = a.zk.exists(seen_by(a, whole));
    const auto there = b.zk.exists(seen_by(b, whole));
    if (!before || !there) return false;
    if (before.value == there.value) return true;
    if (before.value.czxid != there.value.czxid || a.zk.exists(seen_by(a, whole)).value == before.value)
      return false;
  }
  return true;
}

// Whether what is created there is seen here. Where nothing may be created: yes, to be on the safe side.
bool share_nodes(const Seat& here, const Seat& there, const std::string& whole) {
  const std::string probe = "paddock-" + make_guid();
  const std::string made = child_path(seen_by(there, whole), probe);
  const std::string seen = child_path(seen_by(here, whole), probe);
  const auto created = there.zk.call<Created>([=](Client& client, Callback<Created> done) {
    client.create(made, "", CreateOptions(CreateMode::ephemeral), std::move(done));
  });
  if (!created) return true;
  here.zk.call<Nothing>([=](Client& client, Callback<Nothing> done) { client.sync(seen, std::move(done)); });
  const bool shared = here.zk.exists(seen).err == ErrorCode::ok;
  there.zk.call<Nothing>(
      [=](Client& client, Callback<Nothing> done) { client.remove(made, -1, std::move(done)); });
  return shared;
}

}  // namespace

bool overlap(const Seat& a, const Seat& b) {
  const std::string first = a.whole_path(), second = b.whole_path();
  if (!is_at_or_below(first, second) && !is_at_or_below(second, first)) return false;
  // The highest node that both can see and that may be there already.
  std::string common =
      std::min(first, second, [](const auto& x, const auto& y) { return x.size() < y.size(); });
  for (const Seat* seat : {&a, &b}) {
    if (common.size() < seat->chroot.size()) common = seat->chroot;
  }
  return look_the_same(a, b, common) && share_nodes(a, b, common);
}

}  // namespace paddock::client::shell
