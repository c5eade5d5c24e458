#include "client/connection/loop_end.h"

#include <algorithm>
#include <utility>

namespace paddock::client {

boost::asio::execution_context::id LoopEnd::id;

LoopEnd::Work LoopEnd::at_end_of(const boost::asio::any_io_executor& executor, std::function<void()> work) {
  auto& context =
      boost::asio::query(executor, boost::asio::execution::context_as<boost::asio::execution_context&>);
  auto& self = boost::asio::use_service<LoopEnd>(context);
  auto kept = std::make_shared<const std::function<void()>>(std::move(work));
  const std::scoped_lock guard(self.lock_);
  if (self.all_.size() >= self.tidy_at_) {
    std::erase_if(self.all_, [](const auto& one) { return one.expired(); });
    self.tidy_at_ = std::max<size_t>(16, 2 * self.all_.size());
  }
  self.all_.push_back(kept);
  return kept;
}

void LoopEnd::shutdown() {
  for (const auto& one : std::exchange(all_, {})) {
    if (const Work work = one.lock()) (*work)();
  }
}

}  // namespace paddock::client
