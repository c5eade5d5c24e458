#include "server/net/peers/learner_gate.h"

#include <utility>

#include "server/net/peers/channel_request.h"

namespace paddock::net {

LearnerGate::LearnerGate(boost::asio::io_context& io, size_t capacity, Admit admit)
    : capacity_(capacity), admit_(std::move(admit)), timer_(io) {}

void LearnerGate::add(Stream stream, std::string_view received) {
  waiting_.push_back({std::move(stream), std::string(received), Clock::now() + kMaxWait});
  advance();
  if (waiting_.size() > capacity_) waiting_.pop_front();
}

void LearnerGate::set_open(bool is_open) {
  is_open_ = is_open;
  if (is_open && !waiting_.empty()) advance_at(Clock::now());
}

void LearnerGate::advance() {
  while (!waiting_.empty() && (is_open_ || waiting_.front().deadline <= Clock::now())) {
    Waiting next = std::move(waiting_.front());
    waiting_.pop_front();
    if (!is_open_ || next.stream.is_hung_up()) continue;
    if (!next.received.empty() || grant_channel(next.stream)) admit_(std::move(next.stream), next.received);
  }
  if (!waiting_.empty()) advance_at(waiting_.front().deadline);
}

void LearnerGate::advance_at(Clock::time_point time) {
  timer_.expires_at(time);
  timer_.async_wait([weak = weak_from_this()](const boost::system::error_code& stopped) {
    if (const auto self = weak.lock(); self && !stopped) self->advance();
  });
}

}  // namespace paddock::net
