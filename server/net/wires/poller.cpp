#include "server/net/wires/poller.h"

#include <sys/epoll.h>

#include <algorithm>
#include <array>
#include <boost/asio/post.hpp>
#include <span>
#include <utility>

namespace paddock::net {
namespace {

// A round is a batch of the replica. A larger one shares its log write among more requests; in a smaller one
// the sockets are still in the processor's cache when the responses are written.
constexpr int kSocketsPerRound = 128;
constexpr std::chrono::steady_clock::duration kMinWriteTime = std::chrono::milliseconds(1);

}  // namespace

// Like any other Asio object, `set_` throws if the process cannot have another descriptor.
Poller::Poller(boost::asio::io_context& io, std::function<void()> on_round_end, Clock clock)
    : io_(io),
      set_(io, ::epoll_create1(EPOLL_CLOEXEC)),
      on_round_end_(std::move(on_round_end)),
      clock_(std::move(clock)) {}

bool Poller::add(int descriptor, Target& target) {
  epoll_event event{};
  event.events = EPOLLIN | EPOLLOUT | EPOLLRDHUP | EPOLLET;
  event.data.fd = descriptor;
  if (::epoll_ctl(set_.native_handle(), EPOLL_CTL_ADD, descriptor, &event) != 0) return false;
  const auto index = static_cast<size_t>(descriptor);
  if (index >= targets_.size()) targets_.resize(index + 1);
  targets_[index] = &target;
  if (!dispatching_ && !round_posted_) wait();
  return true;
}

void Poller::remove(int descriptor) {
  ::epoll_ctl(set_.native_handle(), EPOLL_CTL_DEL, descriptor, nullptr);
  forget(descriptor);
}

void Poller::call_again(int descriptor) {
  again_.push_back(descriptor);
  post_round();
}

void Poller::request_write_turn(int descriptor) {
  if (writers_.empty()) writers_waiting_since_ = clock_();
  writers_.push_back(descriptor);
  if (!dispatching_) post_round();
}

void Poller::close() {
  boost::system::error_code ignored;
  set_.close(ignored);
}

void Poller::wait() {
  if (!set_.is_open() || std::exchange(waiting_, true)) return;
  set_.async_wait(boost::asio::posix::descriptor_base::wait_read,
                  [self = shared_from_this()](const boost::system::error_code&) {
                    self->waiting_ = false;
                    if (!self->round_posted_) self->run_round();
                  });
}

void Poller::post_round() {
  if (std::exchange(round_posted_, true)) return;
  boost::asio::post(io_, [self = shared_from_this()] {
    self->round_posted_ = false;
    self->run_round();
  });
}

void Poller::run_round() {
  if (!set_.is_open()) return;
  std::array<epoll_event, kSocketsPerRound> events;
  const int count = std::max(::epoll_wait(set_.native_handle(), events.data(), kSocketsPerRound, 0), 0);
  const std::span ready(events.data(), static_cast<size_t>(count));
  const std::vector<int> again = std::exchange(again_, {});
  dispatching_ = true;
  for (const epoll_event& event : ready) __builtin_prefetch(target_of(event.data.fd));
  for (const epoll_event& event : ready) {
    if (Target* const target = target_of(event.data.fd)) target->prefetch();
  }
  for (const epoll_event& event : ready) {
    if (Target* const target = target_of(event.data.fd)) target->on_ready(event.events);
  }
  for (const int descriptor : again) {
    if (Target* const target = target_of(descriptor)) target->on_ready(0);
  }
  if (!writers_.empty()) run_write_turns();
  dispatching_ = false;
  on_round_end_();
  if (count == kSocketsPerRound || !writers_.empty()) post_round();
  if (!round_posted_) wait();
}

void Poller::run_write_turns() {
  Time now = clock_();
  const Time deadline = now + std::max(kMinWriteTime, now - writers_waiting_since_);
  // A target that requests another turn gets it in a later round.
  for (size_t turns = writers_.size(); turns > 0 && now < deadline; --turns) {
    Target* const target = target_of(writers_.front());
    writers_.pop_front();
    if (target != nullptr) target->on_write_turn();
    now = clock_();
  }
  writers_waiting_since_ = now;
}

}  // namespace paddock::net
