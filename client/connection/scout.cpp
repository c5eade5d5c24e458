#include "client/connection/scout.h"

#include <algorithm>
#include <utility>

namespace paddock::client {
namespace {
constexpr int64_t kFirstSearchPauseMs = 100;
constexpr int64_t kLongestSearchPauseMs = 60000;
}  // namespace

Scout::Scout(const boost::asio::any_io_executor& executor, std::shared_ptr<Transport> transport, Next next,
             Found found)
    : transport_(std::move(transport)), next_(std::move(next)), found_(std::move(found)), timer_(executor) {}

void Scout::start() {
  pause_ms_ = kFirstSearchPauseMs;
  wait();
}

void Scout::stop() {
  timer_.cancel();
  transport_->close();
  pause_ms_ = 0;
}

void Scout::wait() {
  timer_.expires_after(std::chrono::milliseconds(pause_ms_));
  timer_.async_wait([weak = weak_from_this()](const boost::system::error_code& err) {
    const auto self = weak.lock();
    if (self && !err && self->pause_ms_ > 0) self->ask();
  });
}

// Who has not answered when it is the next one's turn is given up.
void Scout::ask() {
  transport_->close();
  answer_.clear();
  server_ = next_();
  const std::weak_ptr<Scout> weak = weak_from_this();
  Transport::Listener listener;
  listener.opened = [weak] {
    if (const auto self = weak.lock()) self->transport_->send("isro");
  };
  listener.received = [weak](std::string_view bytes) {
    if (const auto self = weak.lock()) self->heard(bytes);
  };
  listener.sent = [] {};
  listener.failed = [weak](std::string_view) {
    if (const auto self = weak.lock()) self->transport_->close();
  };
  transport_->open(server_, std::move(listener));
  pause_ms_ = std::min(pause_ms_ * 2, kLongestSearchPauseMs);
  wait();
}

void Scout::heard(std::string_view bytes) {
  answer_ += bytes;
  if (answer_ != "rw") return;
  stop();
  found_(server_);
}

}  // namespace paddock::client
