#include "client/recipes/cleanup.h"

#include "client/helpers.h"
#include "client/recipes/per_client.h"

namespace paddock::recipes {

using CleanupListeners = client::Listeners<RefusedCleanup>;

client::Subscription listen_refused_cleanups(const client::ClientPtr& zk,
                                             std::function<void(const RefusedCleanup&)> listener) {
  const auto listeners = per_client<CleanupListeners>(zk);
  const auto added = std::make_shared<client::Subscription>(listeners->add(std::move(listener)));
  return client::Subscription([listeners, added] { added->cancel(); });
}

void report_cleanup(const client::ClientPtr& zk, const std::string& node, ErrorCode err) {
  if (err != ErrorCode::ok && !zk->ended()) per_client<CleanupListeners>(zk)->tell({node, err});
}

client::Async<ErrorCode> clean_up(client::ClientPtr zk, std::string node) {
  const ErrorCode err = co_await client::remove_surely(zk, node);
  report_cleanup(zk, node, err);
  co_return err;
}

}  // namespace paddock::recipes
