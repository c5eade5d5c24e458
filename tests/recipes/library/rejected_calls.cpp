// g++ 12 would destroy a temporary in each of these functions twice, so each must fail to compile with it.
// Other compilers accept the file.
#include "client/recipes/blocking.h"
#include "client/recipes/line.h"
#include "client/recipes/own_node.h"

using namespace paddock::client;
using namespace paddock::recipes;

Async<void> rejected_update(ClientPtr zk, std::string suffix) {
  co_await update(zk, "/a", [suffix](const NodeData& node) { return node.data + suffix; });
}
Async<void> rejected_update_with_moved_capture(ClientPtr zk, std::string suffix) {
  co_await update(
      zk, "/a", [text = std::move(suffix)](const NodeData&) mutable { return text; }, Limits());
}
Async<void> rejected_retried(ClientPtr zk) {
  co_await retried([zk] { return zk->async_get("/a", false, use_awaitable); });
}
Async<void> rejected_abandonable(ClientPtr zk) {
  co_await abandonable<Nothing>(zk, {}, [zk](const std::stop_token&) { return ensure_path(zk, "/a"); });
}
Async<void> rejected_until(Bell& bell, std::string text) {
  co_await bell.until([text] { return text.empty(); }, {});
}
Async<void> rejected_passed_over(ClientPtr zk, std::string log) {
  co_await service_instances(zk, "/a", "web", {}, [log](const std::string&, const std::string&) {});
}
Async<void> rejected_drop_node(ClientPtr zk) {
  co_await drop_node(zk, "/a", [zk](const Stat&) { return zk->ended(); });
}
Async<void> rejected_instance(ServiceRegistration& here) {
  co_await here.update({.name = "web", .id = "7"});
}
Async<void> rejected_typed_instance(ServiceRegistration& here, std::string id) {
  co_await here.update(ServiceInstance{.name = "web", .id = id, .port = 80});
}
Async<void> rejected_seen(SharedValue& value) {
  co_await value.try_set({"red", 3}, "blue");
}
Async<void> rejected_taken(LockingQueue& queue, Hold hold) {
  co_await queue.finish({"data", "name", std::move(hold)});
}
Async<void> rejected_protected_node(ClientPtr zk) {
  co_await create_protected(
      zk, {.directory = "/a", .prefix = make_guid(), .rest = "", .data = "", .options = {}});
}
Async<void> rejected_own_node(ClientPtr zk) {
  co_await have_node(zk, {.path = "/a", .data = "", .may_replace = nullptr});
}
Async<void> rejected_line_options(ClientPtr zk) {
  const auto held = co_await stand_in_line(zk, {.directory = "/a", .data = "", .on_data = nullptr}, {});
}
Async<void> rejected_lock_options(ClientPtr zk) {
  const auto held = co_await Lock(zk, "/a", {.identifier = "ann"}).acquire();
}
Async<void> rejected_semaphore_options(ClientPtr zk) {
  const auto held = co_await Semaphore(zk, "/a", 2, {.identifier = "ann"}).acquire();
}
Async<void> rejected_lease_options(ClientPtr zk) {
  co_await Lease(zk, "/a", 1000, {.identifier = "ann"}).obtain();
}
