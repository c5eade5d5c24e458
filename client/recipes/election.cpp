#include "client/recipes/election.h"

#include "client/recipes/line.h"
#include "client/recipes/watch_end.h"
#include "protocol/base/paths.h"

namespace paddock::recipes {
namespace {

using client::NodeData;

// If `on_node` is given, it gets the path of the leader's node, and the read leaves a watch on that node.
using OnLeaderNode = std::function<void(const std::string& path)>;
Async<Outcome<Leader>> leader_of(ClientPtr zk, std::string path, Limits limits, OnLeaderNode on_node) {
  for (;;) {
    const Outcome<std::vector<Position>> line = co_await read_line(zk, path, limits);
    if (!line) co_return Outcome<Leader>{line.err, {}, limits.cause()};
    if (line.value.empty()) co_return Outcome<Leader>{ErrorCode::no_node, {}};
    const std::string first = child_path(path, line.value[0].name);
    if (on_node) on_node(first);
    const auto get = [zk, limits, first, watch = on_node != nullptr] {
      return zk->under(limits).async_get(first, watch, use_awaitable);
    };
    const Outcome<NodeData> node = co_await client::retried(get);
    if (node.err == ErrorCode::no_node) continue;
    co_return Outcome<Leader>{node.err, {node.value.data, Zxid{node.value.stat.czxid}}, node.cause};
  }
}

}  // namespace

Election::Election(ClientPtr zk, std::string path, LockOptions options)
    : zk_(zk), path_(path), lock_(zk, path, std::move(options)) {
  lock_.claim_ = Claim::leader;
}

Async<Outcome<Hold>> Election::campaign(Limits limits) {
  return campaign_as(0, true, std::move(limits));
}

Async<Outcome<Hold>> Election::try_campaign(Limits limits) {
  return campaign_as(0, false, std::move(limits));
}

Async<Outcome<Hold>> Election::campaign_as(uint64_t caller, bool wait, Limits limits) {
  Outcome<Hold> hold = co_await lock_.acquire_as(caller, wait, limits);
  if (hold) leadership_ = hold.value.holding();
  co_return hold;
}

Async<Outcome<Nothing>> Election::proclaim(std::string identifier, Limits limits) {
  const std::shared_ptr<Holding> holding = leadership_.lock();
  co_return co_await Holding::set_data(holding, identifier, limits);
}

Async<Outcome<Leader>> Election::leader(Limits limits) {
  return leader_of(zk_, path_, std::move(limits), nullptr);
}

std::unique_ptr<Background> Election::observe(Tell tell, OnWatchError on_error) {
  const auto work = [zk = zk_, path = path_, tell, on_error](std::stop_token stop) -> Async<void> {
    client::Wakeup wake(zk->executor());
    // The watch says when the line moves; who is at its head is read behind that.
    const auto notify = [notify = wake.notifier()](const auto&) { notify(); };
    const ChildrenWatch line(zk, path, notify, notify);
    client::Subscription identifier_changes;
    const OnLeaderNode follow = [&](const std::string& node) {
      identifier_changes = own_watches(zk, node, wake);
    };
    // A new session has no watch on the leader's node.
    const auto states = zk->listen_state([notify](const client::ConnectionState& state) {
      if (state == client::ConnectionState::connected) notify(state);
    });
    bool first = true;
    ErrorCode reported = ErrorCode::ok;
    const auto report = [&](ErrorCode err) {
      if (!on_error || stop.stop_requested() || std::exchange(reported, err) == err) return;
      first = true;
      on_error(err);
    };
    const auto outages = listen_outages(zk, [&] { report(ErrorCode::connection_loss); });
    const Limits limits(Deadline::never(), stop);
    std::optional<Leader> told;
    for (;;) {
      const bool notified = co_await wake.wait(limits);
      if (!notified) co_return;
      const Outcome<Leader> found = co_await leader_of(zk, path, limits, follow);
      if (stop.stop_requested()) co_return;
      if (zk->ended() || found.err == ErrorCode::bad_arguments) {
        report(zk->ended() ? ErrorCode::session_expired : found.err);
        co_return;
      }
      if (!found && found.err != ErrorCode::no_node) {
        // No event reports the end of an error. The next session can be asked at once.
        if (found.err != ErrorCode::session_expired) {
          report(found.err);
          co_await client::pause_ms(zk->executor(), kLookAgainMs, stop);
        }
        wake.notify();
        continue;
      }
      reported = ErrorCode::ok;
      const std::optional<Leader> now = found ? std::optional<Leader>(found.value) : std::nullopt;
      if (!std::exchange(first, false) && now == told) continue;
      told = now;
      tell(now);
    }
  };
  return std::make_unique<Background>(zk_, work);
}

}  // namespace paddock::recipes
