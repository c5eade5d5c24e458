#include "client/facade/write_batching.h"

#include <algorithm>
#include <iterator>

#include "client/facade/call.h"
#include "client/facade/fenced_commit.h"
#include "client/pipelined_reads.h"
#include "protocol/base/paths.h"

namespace paddock {
inline namespace v1 {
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
}  // namespace v1
}  // namespace paddock
