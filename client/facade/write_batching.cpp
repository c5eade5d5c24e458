#include "client/facade/write_batching.h"

#include <algorithm>
#include <iterator>

#include "client/facade/call.h"
#include "client/facade/fenced_commit.h"
#include "client/pipelined_reads.h"
#include "protocol/base/paths.h"

namespace paddock::facade {
namespace {

// Only a create shows whether an ACL allows it. A transaction that creates one node twice always fails, and
// it fails with NodeExists only after the checks of the parent have passed.
client::Async<std::set<std::string>> probe_creates(client::ClientPtr zk, std::vector<std::string> paths,
                                                   client::Limits limits) {
  struct Probes {
    explicit Probes(const boost::asio::any_io_executor& executor) : answered(executor) {}
    client::Wakeup answered;
    size_t in_flight = 0;
    std::set<std::string> permitted;
  };
  const auto probes = std::make_shared<Probes>(zk->executor());
  for (const std::string& path : paths) {
    client::Transaction twice;
    twice.create(path, "");
    twice.create(path, "");
    const auto take = [probes, path](const client::Outcome<std::vector<client::TxnResult>>& outcome) {
      if (outcome.err == ErrorCode::node_exists) probes->permitted.insert(path);
      if (--probes->in_flight == 0) probes->answered.notify();
    };
    ++probes->in_flight;
    zk->multi(twice.ops(), take);
  }
  if (probes->in_flight > 0) co_await probes->answered.wait(limits);
  co_return probes->permitted;
}

}  // namespace
}  // namespace paddock::facade

namespace paddock {
inline namespace v2 {
namespace write_batching {

std::vector<std::string> lock_nodes(const LockScope& scope) {
  std::vector<std::string> nodes;
  if (const auto& core = facade::Core::of(scope)) {
    for (const auto& lock : facade::HeldLock::around_call(*core->backend(), core->locks()))
      nodes.push_back(lock->node());
  }
  return nodes;
}

Commit commit(const Connection& zk, const std::vector<WriteOp>& operations, const Timeout& timeout) {
  Commit done;
  done.result = facade::perform<void>(
      facade::Core::of(zk), {"multi", "/", timeout},
      [&](const facade::Call& call) { return facade::commit_fenced(call, operations, &done.failed); });
  return done;
}

std::set<std::string> missing_nodes(const Connection& zk, const std::set<std::string>& paths,
                                    const Timeout& timeout) {
  std::vector<std::string> valid;
  std::copy_if(paths.begin(), paths.end(), std::back_inserter(valid),
               [](const std::string& path) { return is_valid_path(path); });
  std::set<std::string> missing;
  facade::perform<void>(facade::Core::of(zk), {"exists", "/", timeout}, [&](const facade::Call& call) {
    const auto stats =
        call.zk().run([&] { return client::stat_each(call.zk().client(), valid, call.limits()); });
    for (size_t index = 0; stats && index < valid.size(); ++index) {
      if (stats.value[index].err == ErrorCode::no_node) missing.insert(valid[index]);
    }
    return Expected<>();
  });
  return missing;
}

std::set<std::string> permitted_creates(const Connection& zk, const std::vector<std::string>& paths,
                                        const Timeout& timeout) {
  std::set<std::string> permitted;
  facade::perform<void>(facade::Core::of(zk), {"create", "/", timeout}, [&](const facade::Call& call) {
    permitted =
        call.zk().run([&] { return facade::probe_creates(call.zk().client(), paths, call.limits()); });
    return Expected<>();
  });
  return permitted;
}

Expected<> try_request_size(const Connection& zk, size_t bytes, const Timeout& timeout) {
  const auto body = [bytes](const facade::Call& call) -> Expected<> {
    // A server logs the path of a request that is too large.
    std::string path = "/paddock-client-tests-jute.maxbuffer-";
    path.resize(std::max(bytes, path.size()), 'x');
    if (const ErrorCode err = call.await_connection(); err != ErrorCode::ok) return call.error(err);
    const ErrorCode err = call.zk().exists(path, call.limits()).err;
    if (err == ErrorCode::operation_timeout || err == ErrorCode::session_expired) return call.error(err);
    if (err != ErrorCode::connection_loss && err != ErrorCode::marshalling_error) return {};
    const std::string cause = "the server closed the connection at a test request of " +
                              std::to_string(bytes) + " bytes, which may exceed its jute.maxbuffer";
    call.backend()->log(LogLevel::info, cause + "; concurrent writes now share smaller transactions");
    return call.error(Errc::bad_arguments, cause);
  };
  return facade::perform<void>(facade::Core::of(zk), {"exists", "/", timeout}, body);
}

}  // namespace write_batching
}  // namespace v2
}  // namespace paddock
