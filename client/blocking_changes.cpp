#include "client/blocking_changes.h"

#include <algorithm>

namespace paddock::client {

Outcome<PastView> ask_past(BlockingClient& zk, const PastQuery& query, const Limits& limits) {
  const auto send = [&query](Client& client, Callback<PastView> done) {
    ask_past(client, query, std::move(done));
  };
  const auto begin = [&](Callback<PastView> done) {
    begin_limited(*zk.client(), limits, std::move(done), send);
  };
  return zk.run([&] { return async_call<PastView>(zk.client()->executor(), use_awaitable, begin); });
}

BlockingChangeStream::BlockingChangeStream(BlockingClient& zk, const std::string& path, const PastPoint& from)
    : loop_(zk.loop()) {
  if (loop_->is_inherited()) return;
  loop_->call([&] { stream_ = std::make_unique<ChangeStream>(loop_->client()->changes(path, from)); });
}

BlockingChangeStream::~BlockingChangeStream() {
  loop_->destroy(stream_);
}

Outcome<ChangeSet> BlockingChangeStream::next(const Limits& limits) {
  return loop_->run([&]() -> Async<Outcome<ChangeSet>> {
    // ChangeStream takes no stop token, so the wait consists of short ones.
    constexpr int64_t kSliceMs = 100;
    for (;;) {
      if (busy_) {
        co_await pause_ms(loop_->client()->executor(), kSliceMs, limits.stop);
      } else {
        busy_ = true;
        const Deadline slice =
            Deadline::until(std::min(Deadline::in_ms(kSliceMs).at(), limits.deadline.at()));
        const Deadline until = limits.stop.stop_possible() ? slice : limits.deadline;
        Outcome<ChangeSet> changes = co_await stream_->async_next(use_awaitable, until);
        busy_ = false;
        if (changes.err != ErrorCode::operation_timeout) co_return changes;
      }
      if (limits.reached()) co_return Outcome<ChangeSet>{ErrorCode::operation_timeout, {}, limits.cause()};
    }
  });
}

int64_t BlockingChangeStream::position() const {
  return loop_->call([this] { return stream_->position(); });
}

}  // namespace paddock::client
