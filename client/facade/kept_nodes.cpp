// The ephemeral nodes of Connection::keep_node().
#include <fmt/format.h>
#include <paddock/paddock.h>

#include <optional>
#include <utility>

#include "client/facade/call.h"
#include "client/facade/presence.h"
#include "client/recipes/background.h"
#include "client/recipes/persistent_node.h"
#include "client/recipes/watch_end.h"
#include "protocol/base/paths.h"

namespace paddock::facade {
namespace {

// The recipe of one node. It belongs to the client's thread.
class NodeKeeper {
 public:
  // Requires: `path` is not among the Backend's kept nodes.
  NodeKeeper(Backend& backend, std::string path, std::string data)
      : backend_(backend), path_(std::move(path)), recipe_(backend.zk().client(), path_, std::move(data)) {
    backend_.kept_nodes().insert(path_);
  }
  ~NodeKeeper() { backend_.kept_nodes().erase(path_); }
  NodeKeeper(const NodeKeeper&) = delete;
  NodeKeeper& operator=(const NodeKeeper&) = delete;

  recipes::PersistentNode& recipe() { return recipe_; }

  // No call waits for the node after a deletion or in a later session, so a failure is logged.
  void report_later_refusals() {
    reporter_.emplace(backend_.zk().client(),
                      [this](std::stop_token stop) { return report_refusals(std::move(stop)); });
  }

 private:
  // The recipe announces no attempts, so this reads its state, which sends no request. `stop` fires when the
  // keeper is destroyed.
  client::Async<void> report_refusals(std::stop_token stop) {
    const client::Limits until_stopped(stop);
    for (ErrorCode reported = ErrorCode::ok; !stop.stop_requested();) {
      const client::Outcome<client::Nothing> present = co_await recipe_.until_present(until_stopped);
      if (stop.stop_requested() || backend_.zk().client()->ended()) co_return;
      if (std::exchange(reported, present.err) != present.err && !present) warn(present.err);
      co_await client::pause_ms(backend_.zk().client()->executor(), recipes::kLookAgainMs, stop);
    }
  }

  void warn(ErrorCode err) const {
    const char* const sequel =
        err == ErrorCode::node_exists
            ? "; another client has created it, and this one returns when it is deleted"
            : "; the client keeps trying";
    backend_.log(LogLevel::warning,
                 call_error(backend_, {"keep_node", path_, {}}, err).what() + std::string(sequel));
  }

  Backend& backend_;
  const std::string path_;
  recipes::PersistentNode recipe_;
  std::optional<recipes::Background> reporter_;
};

constexpr const char* kOwnNodeRemedy =
    "this connection already keeps it; end that first, or use another path";

Error existing_node_error(const Call& call, int64_t owner) {
  if (owner == 0) return call.error(Errc::node_exists, "it is persistent; remove it, or use another path");
  if (owner == call.backend()->status().session_id) return call.error(Errc::node_exists, kOwnNodeRemedy);
  return call.error(
      Errc::node_exists,
      fmt::format("session 0x{:x} owns it; if its process has crashed, retry after that session "
                  "has expired, or give each process a path of its own",
                  static_cast<uint64_t>(owner)));
}

Expected<std::shared_ptr<void>> start_keeping(const Call& call, std::string_view data) {
  // The recipe could read from a server that has not yet seen the node's deletion. It would also take over a
  // node of this session, such as a member's.
  const auto found = call.read([&] { return call.zk().fresh().exists(call.path(), call.limits()); });
  if (found) return existing_node_error(call, found.value.ephemeral_owner);
  if (found.err != ErrorCode::no_node) return call.error(found.err);
  NodeKeeper* keeper = nullptr;  // owned by `presence`
  const auto start = [&]() -> Presence::Keeper {
    if (call.backend()->kept_nodes().contains(call.path())) return Presence::Keeper::none();
    const auto started = std::make_shared<NodeKeeper>(*call.backend(), call.path(), std::string(data));
    keeper = started.get();
    return {started, started->recipe().cleaned_up()};
  };
  const auto presence =
      make_process_local<Presence>(call, "keep_node", std::string(parent_path(call.path())), start);
  if (keeper == nullptr) return call.error(Errc::node_exists, kOwnNodeRemedy);
  const ErrorCode err = call.zk().run([&] { return keeper->recipe().until_present(call.limits()); }).err;
  if (err == ErrorCode::node_exists)
    return call.error(err, "another client has just created it; give each process a path of its own");
  if (err != ErrorCode::ok) return call.creation_error(err);
  presence->confirm();
  call.zk().call([&] { keeper->report_later_refusals(); });
  return std::shared_ptr<void>(presence);
}

}  // namespace
}  // namespace paddock::facade

namespace paddock {
inline namespace v2 {

Expected<Registration> Connection::keep_node(std::string_view path, std::string_view data,
                                             const Timeout& timeout) const {
  auto kept = facade::perform<std::shared_ptr<void>>(
      core_, {"keep_node", path, timeout},
      [&](const facade::Call& call) { return facade::start_keeping(call, data); });
  if (!kept) return Error(kept.code(), kept.message());
  return Registration(std::move(kept).value());
}

}  // namespace v2
}  // namespace paddock
