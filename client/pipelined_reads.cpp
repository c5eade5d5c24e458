#include "client/pipelined_reads.h"

#include <deque>
#include <memory>
#include <numeric>
#include <utility>

namespace paddock::client {
namespace {

// Shared with the callbacks, which outlive a call that has failed.
template <class T>
struct ReadPipeline {
  ReadPipeline(const boost::asio::any_io_executor& executor, size_t count)
      : progress(executor), results(count), unsent(count) {
    std::iota(unsent.begin(), unsent.end(), size_t{0});
  }

  void complete(size_t index, Outcome<T> result) {
    --in_flight;
    if (result.err == ErrorCode::connection_loss) {
      unsent.push_back(index);
    } else if (result || result.err == ErrorCode::no_node || result.err == ErrorCode::no_auth) {
      results[index] = std::move(result);
    } else if (error == ErrorCode::ok) {
      error = result.err;
    }
    progress.notify();
  }

  Wakeup progress;
  std::vector<Outcome<T>> results;
  std::deque<size_t> unsent;
  size_t in_flight = 0;
  ErrorCode error = ErrorCode::ok;
};

template <class T>
using ReadOperation = void (Client::*)(std::string path, bool watch, Callback<T> done);

template <class T>
Async<ReadResults<T>> read_each(ClientPtr zk, ReadOperation<T> read, std::vector<std::string> paths,
                                Limits limits) {
  if (paths.empty()) co_return ReadResults<T>{};
  const auto pipeline = std::make_shared<ReadPipeline<T>>(zk->executor(), paths.size());
  // Each request observes `limits`, so that it is withdrawn if it has not been sent by then.
  const Limits unlimited;
  while (!pipeline->unsent.empty() || pipeline->in_flight > 0) {
    while (!pipeline->unsent.empty() && pipeline->in_flight < kReadWindow) {
      const size_t index = pipeline->unsent.front();
      pipeline->unsent.pop_front();
      ++pipeline->in_flight;
      begin_limited<T>(
          *zk, limits, [pipeline, index](Outcome<T> result) { pipeline->complete(index, std::move(result)); },
          [&](Client& client, Callback<T> done) { (client.*read)(paths[index], false, std::move(done)); });
    }
    const bool progressed = co_await pipeline->progress.wait(unlimited);
    if (!progressed) co_return ReadResults<T>{ErrorCode::operation_timeout, {}, Cause::cancelled};
    if (pipeline->error != ErrorCode::ok) co_return ReadResults<T>{pipeline->error, {}, limits.cause()};
  }
  co_return ReadResults<T>{ErrorCode::ok, std::move(pipeline->results)};
}

}  // namespace

Async<ReadResults<NodeData>> get_each(ClientPtr zk, std::vector<std::string> paths, Limits limits) {
  return read_each<NodeData>(std::move(zk), &Client::get, std::move(paths), std::move(limits));
}

Async<ReadResults<Children>> list_each(ClientPtr zk, std::vector<std::string> paths, Limits limits) {
  return read_each<Children>(std::move(zk), &Client::children, std::move(paths), std::move(limits));
}

Async<ReadResults<Stat>> stat_each(ClientPtr zk, std::vector<std::string> paths, Limits limits) {
  return read_each<Stat>(std::move(zk), &Client::exists, std::move(paths), std::move(limits));
}

Async<Outcome<std::vector<std::string>>> data_of_existing(ClientPtr zk, std::vector<std::string> paths,
                                                          Limits limits) {
  using Data = Outcome<std::vector<std::string>>;
  ReadResults<NodeData> nodes = co_await get_each(std::move(zk), std::move(paths), std::move(limits));
  Data data{nodes.err, {}, nodes.cause};
  for (Outcome<NodeData>& node : nodes.value) {
    if (node.err == ErrorCode::no_auth) co_return Data{node.err, {}};
    if (node) data.value.push_back(std::move(node.value.data));
  }
  co_return data;
}

}  // namespace paddock::client
