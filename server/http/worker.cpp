#include "server/http/worker.h"

#include <boost/asio/post.hpp>
#include <chrono>
#include <utility>

namespace paddock::http {
namespace {

// The precision of timeouts.
constexpr auto kTickInterval = std::chrono::milliseconds(250);

}  // namespace

void Worker::read_clock() {
  state_.now.ns = std::chrono::nanoseconds(std::chrono::steady_clock::now().time_since_epoch()).count();
}

void Worker::adopt(net::Stream stream, std::unique_ptr<Responder> responder) {
  read_clock();
  const uint64_t id = responder->id;
  const auto connection = std::make_shared<Connection>(*this, std::move(stream), std::move(responder));
  const bool is_new = connections_.emplace(id, connection).second;
  PADDOCK_CHECK(is_new && !closed_, "connection {} was adopted twice or after close()", id);
  arm_tick();
  connection->start();
}

Connection* Worker::find(uint64_t id) const {
  const auto found = connections_.find(id);
  return found == connections_.end() ? nullptr : found->second.get();
}

void Worker::closed(uint64_t id) {
  if (closed_) return;
  connections_.erase(id);
  hooks_.on_closed(id);
}

void Worker::resume_reads() {
  for (const auto& connection : std::exchange(to_read_, {})) connection->read();
}

void Worker::flush() {
  const size_t count = to_flush_.size();
  for (size_t i = 0; i < count; ++i) to_flush_[i]->flush();
  PADDOCK_CHECK(to_flush_.size() == count, "a flush has asked for another one");
  to_flush_.clear();
  if (hooks_.has_report()) schedule_round_end();
}

void Worker::schedule_round_end() {
  if (closed_ || std::exchange(round_end_scheduled_, true)) return;
  boost::asio::post(io_, [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->end_round();
  });
}

void Worker::end_round() {
  if (closed_) return;
  if (hooks_.has_report()) hooks_.report();
  round_end_scheduled_ = false;
  flush();
  if (!to_read_.empty() && !hooks_.is_congested()) resume_reads();
}

void Worker::arm_tick() {
  if (connections_.empty() || std::exchange(ticking_, true)) return;
  tick_timer_.expires_after(kTickInterval);
  tick_timer_.async_wait([weak = weak_from_this()](const boost::system::error_code& cancelled) {
    const auto self = weak.lock();
    if (cancelled || !self) return;
    self->ticking_ = false;
    self->read_clock();
    self->for_each_connection(&Connection::tick);
    self->hooks_.on_tick();
    self->arm_tick();
  });
}

void Worker::for_each_connection(void (Connection::*method)()) {
  // The method may remove its connection.
  for (auto next = connections_.begin(); next != connections_.end();) {
    const std::shared_ptr<Connection> connection = (next++)->second;
    (*connection.*method)();
  }
}

void Worker::drain() {
  read_clock();
  for_each_connection(&Connection::drain);
}

void Worker::close() {
  if (std::exchange(closed_, true)) return;
  tick_timer_.cancel();
  for (const auto& [id, connection] : std::exchange(connections_, {})) connection->close();
  to_flush_.clear();
  to_read_.clear();
}

}  // namespace paddock::http
