#include "client/recipes/watch_end.h"

#include <algorithm>

#include "client/recipes/per_client.h"

namespace paddock::recipes {

Async<ErrorCode> watch_end(ClientPtr zk, std::string path, Limits limits) {
  const auto get = [zk, limits, path] { return zk->under(limits).async_get(path, true, use_awaitable); };
  const Outcome<client::NodeData> node = co_await client::retried(get);
  if (node.err != ErrorCode::no_auth) co_return node.err;
  // Not at first: on a missing node it leaves a watch, which nobody would want.
  const auto exists = [zk, limits, path] {
    return zk->under(limits).async_exists(path, true, use_awaitable);
  };
  const Outcome<client::Stat> stat = co_await client::retried(exists);
  co_return stat.err;
}

client::Subscription own_watches(const ClientPtr& zk, const std::string& path,
                                 std::function<void(const client::Event&)> listener) {
  const auto events = std::make_shared<client::Subscription>(zk->listen_events(path, std::move(listener)));
  return client::Subscription([weak = std::weak_ptr(zk), path, events] {
    events->cancel();
    if (const ClientPtr alive = weak.lock()) alive->forget_watches(path);
  });
}

client::Subscription own_watches(const ClientPtr& zk, const std::string& path, const client::Wakeup& wake) {
  return own_watches(zk, path, [notify = wake.notifier()](const client::Event&) { notify(); });
}

client::Subscription listen_outages(const ClientPtr& zk, std::function<void()> on_outage) {
  using client::ConnectionState;
  struct Outage {
    boost::asio::steady_timer timer;
    std::function<void()> report;
  };
  const auto outage =
      std::make_shared<Outage>(Outage{boost::asio::steady_timer(zk->executor()), std::move(on_outage)});
  const auto start_timer = [outage, of = zk.get()] {
    outage->timer.expires_after(std::chrono::milliseconds(of->negotiated_timeout_ms()));
    outage->timer.async_wait([weak = std::weak_ptr(outage)](const boost::system::error_code& cancelled) {
      if (const auto alive = weak.lock(); alive && !cancelled) alive->report();
    });
  };
  const ConnectionState now = zk->connection_state();
  if (now == ConnectionState::lost || now == ConnectionState::suspended) start_timer();
  return zk->listen_state([outage, start_timer, of = zk.get()](const ConnectionState& state) {
    outage->timer.cancel();
    if (state == ConnectionState::suspended) start_timer();
    if (state == ConnectionState::lost && !of->ended()) outage->report();
  });
}

CheckSchedule::CheckSchedule(const ClientPtr& zk) {
  struct Load {
    size_t reads = 0;
  };
  const auto load = per_client<Load>(zk);
  all_reads_ = {load, &load->reads};
}

Deadline CheckSchedule::next(size_t reads) {
  constexpr int64_t kShortestIntervalMs = 5000;
  constexpr int64_t kMsPerRead = 10;
  *all_reads_ += reads - std::exchange(reads_, reads);
  return Deadline::in_ms(std::max(kShortestIntervalMs, static_cast<int64_t>(*all_reads_) * kMsPerRead));
}

}  // namespace paddock::recipes
