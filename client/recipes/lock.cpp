#include "client/recipes/lock.h"

#include "client/recipes/line.h"
#include "protocol/base/paths.h"

namespace paddock::recipes {
namespace {

constexpr std::string_view kRevoke = "__REVOKE__";

}  // namespace

Lock::Lock(ClientPtr zk, std::string path, LockOptions options)
    : zk_(std::move(zk)), path_(std::move(path)), options_(std::move(options)) {}

Async<Outcome<Hold>> Lock::acquire(Limits limits) {
  return acquire_as(0, true, std::move(limits));
}

Async<Outcome<Hold>> Lock::try_acquire(Limits limits) {
  return acquire_as(0, false, std::move(limits));
}

Async<Outcome<Hold>> Lock::acquire_as(uint64_t caller, bool wait, Limits limits) {
  zk_->thread_check().require("Lock::acquire");
  std::vector<Hold> again = held_.again(caller);
  if (!again.empty()) co_return Outcome<Hold>{ErrorCode::ok, std::move(again.front())};
  LineOptions line;
  line.directory = path_;
  line.naming = options_.naming;
  line.parents = options_.parents;
  line.data = options_.identifier;
  line.lost_when = options_.lost_when;
  line.claim = claim_;
  line.patient = wait;
  line.on_blocked = options_.on_blocked;
  line.on_data = revoke_listener(options_);
  Async<Outcome<Hold>> attempt = issued_.ask(stand_in_line(zk_, line, limits), limits);
  Outcome<Hold> hold = co_await std::move(attempt);
  if (hold && options_.reentrant) held_.record(caller, {&hold.value, 1});
  co_return hold;
}

Async<Outcome<std::vector<std::string>>> Lock::contenders(Limits limits) {
  return data_of_line(zk_, path_, std::move(limits));
}

Async<Outcome<std::vector<std::string>>> Lock::nodes(Limits limits) {
  const Outcome<std::vector<Position>> line = co_await read_line(zk_, path_, limits);
  Outcome<std::vector<std::string>> paths{
      line.err == ErrorCode::no_node ? ErrorCode::ok : line.err, {}, line.cause};
  for (const Position& position : one_per_contender(line.value))
    paths.value.push_back(child_path(path_, position.name));
  co_return paths;
}

Holding::OnData revoke_listener(const LockOptions& options) {
  if (!options.on_revoke) return nullptr;
  return [asked = options.on_revoke](const std::string& data) {
    if (data == kRevoke) asked();
  };
}

Async<Outcome<Nothing>> revoke(ClientPtr zk, std::string node) {
  const auto set = [zk, node] { return zk->async_set(node, std::string(kRevoke), -1, use_awaitable); };
  const Outcome<client::Stat> told = co_await client::retried(set);
  co_return Outcome<Nothing>{told.err, {}};
}

}  // namespace paddock::recipes
