// Reports the znodes that a recipe could not delete, for example because the ACL of their directory denies
// it. Such a node keeps its lock or membership until the session ends, and often no caller waits for the
// result.
//
// Thread rule: the client's executor.
#pragma once

#include <functional>
#include <string>

#include "client/coroutine.h"

namespace paddock::recipes {

struct RefusedCleanup {
  std::string node;
  ErrorCode err;
};

[[nodiscard]] client::Subscription listen_refused_cleanups(
    const client::ClientPtr& zk, std::function<void(const RefusedCleanup&)> listener);

// Calls the listeners unless `err`, the result of a deletion, is ok or the client has ended.
void report_cleanup(const client::ClientPtr& zk, const std::string& node, ErrorCode err);

// client::remove_surely() with that report.
client::Async<ErrorCode> clean_up(client::ClientPtr zk, std::string node);

}  // namespace paddock::recipes
