// The change history adds no readers. Random changes and history requests with fixed seeds, with and without
// isolation. Each value is unique, so a search of the response's bytes finds it in any field.
#include <fmt/format.h>

#include <algorithm>
#include <catch2/catch.hpp>
#include <set>

#include "protocol/base/paths.h"
#include "world.h"

namespace paddock::isolation {
namespace {

class HistoryRun {
 public:
  explicit HistoryRun(uint64_t seed)
      : world_({.isolation = seed % 2 == 0}),
        owner_(world_, world_.ensemble().leader(), "CN=a"),
        outsider_(world_, world_.ensemble().follower(), "CN=b"),
        random_(seed) {
    world_.create("/a");
  }

  void change() {
    const std::string& path = paths_[1 + random_.below(paths_.size() - 1)];
    const std::string value = fmt::format("<value {}>", world_.zxid());
    const znode::AclView acl = random_.one_in(4) ? acl_for("CN=a") : acl_for_everybody();
    const auto nodes = world_.nodes("/a");
    if (!nodes.contains(std::string(parent_path(path)))) return;
    if (!nodes.contains(path)) {
      world_.create(path, acl, value);
      values_.insert(value);
    } else if (random_.one_in(2)) {
      world_.execute({OpCode::remove, jute::encoded(client::DeleteRequest{path, -1})});
    } else if (random_.one_in(3)) {
      world_.set_acl(path, acl);
    } else {
      world_.set(path, value);
      values_.insert(value);
    }
    for (const std::string& each : paths_) {
      readable_.merge(values_in(
          outsider_.send({OpCode::get_data, jute::encoded(client::PathWatchRequest{each, false})})));
    }
  }

  // As `setAcl -R`. Without the top-level node, isolation is of no help.
  void protect_below_top() {
    for (const auto& [path, node] : world_.nodes("/a")) {
      if (path != "/a") world_.set_acl(path, acl_for("CN=a"));
    }
  }

  // The values that any task of the history shows at a random zxid.
  std::set<std::string> ask_history(Actor& actor, const std::string& path) {
    std::set<std::string> found;
    for (const client::PastTask task : Requests::history_tasks()) {
      if (task == client::PastTask::purge) continue;
      client::PastRequest request;
      request.task = static_cast<int32_t>(task);
      request.at_zxid = world_.zxid() - static_cast<int64_t>(random_.below(40));
      request.data_bytes = 100;
      request.paths.items.emplace_back(path);
      found.merge(values_in(actor.send({client::kAskPast, jute::encoded(request)})));
    }
    return found;
  }

  void check_outsider_learns_nothing() {
    const std::set<std::string> found = ask_history(outsider_, paths_[random_.below(paths_.size())]);
    REQUIRE(std::ranges::includes(readable_, found));
    outsider_values_ += found.size();
  }

  void check_protected_subtree() {
    if (!world_.nodes("/a").contains("/a/x")) world_.create("/a/x");
    protect_below_top();
    size_t owner_values = 0;
    for (const std::string& path : paths_) {
      if (!is_at_or_below(path, "/a/x")) continue;
      INFO(path);
      CHECK(ask_history(outsider_, path).empty());
      owner_values += ask_history(owner_, path).size();
    }
    CHECK(owner_values > 0);
    CHECK(outsider_values_ > 0);
  }

 private:
  std::set<std::string> values_in(const std::optional<Reply>& reply) const {
    std::set<std::string> found;
    for (const std::string& value : values_) {
      if (reply.value().body.find(value) != std::string::npos) found.insert(value);
    }
    return found;
  }

  const std::vector<std::string> paths_ = {"/a", "/a/x", "/a/x/1", "/a/x/2", "/a/x/1/deep", "/a/y", "/a/y/1"};
  World world_;
  Actor owner_;
  Actor outsider_;
  Random random_;
  std::set<std::string> values_;
  std::set<std::string> readable_;  // by the outsider, with getData, at some time
  size_t outsider_values_ = 0;
};

}  // namespace

TEST_CASE("the change history shows no value that a client could not read, and none of a protected subtree") {
  for (uint64_t seed = 1; seed <= 8; ++seed) {
    INFO("seed " << seed);
    HistoryRun run(seed);
    for (int step = 0; step < 150; ++step) {
      run.change();
      if (step % 3 == 0) run.check_outsider_learns_nothing();
    }
    run.check_protected_subtree();
  }
}

}  // namespace paddock::isolation
