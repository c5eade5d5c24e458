// Shared code of the recipes that set watches. Applications do not need this header.
//
// Thread rule: the client's executor.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "client/recipes/hold.h"

namespace paddock::recipes {

// Waits for the end of another client's node, which may be unreadable.
// ok: a watch tells when the node goes. no_node: there is none, and no watch is left behind. Otherwise there
// is no watch: whoever goes on waiting has to look again by himself.
Async<ErrorCode> watch_end(ClientPtr zk, std::string path, Limits limits);

// After so long, where nothing tells him.
inline constexpr int64_t kLookAgainMs = 1000;

// Listens to the events of `path`. The end of the subscription also removes the client's watches on that
// node, unless another listener needs them.
[[nodiscard]] client::Subscription own_watches(const ClientPtr& zk, const std::string& path,
                                               std::function<void(const client::Event&)> listener);
// The same with a listener that only notifies `wake`.
[[nodiscard]] client::Subscription own_watches(const ClientPtr& zk, const std::string& path,
                                               const client::Wakeup& wake);

// Calls `on_outage` when the client has had no server for a session timeout, and when it starts a new
// session.
[[nodiscard]] client::Subscription listen_outages(const ClientPtr& zk, std::function<void()> on_outage);

// When a watch or cache compares its copy with the server. That is necessary because a server sends no event
// for a changed ACL, and drops the events of a node that the client may not read. The checks are 5 s apart,
// or further if all checks of the client would exceed 100 reads per second.
class CheckSchedule {
 public:
  explicit CheckSchedule(const ClientPtr& zk);
  ~CheckSchedule() { *all_reads_ -= reads_; }
  CheckSchedule(const CheckSchedule&) = delete;
  CheckSchedule& operator=(const CheckSchedule&) = delete;

  // The time of the next check, if a check takes `reads` requests.
  Deadline next(size_t reads);

 private:
  std::shared_ptr<size_t> all_reads_;
  size_t reads_ = 0;
};

}  // namespace paddock::recipes
