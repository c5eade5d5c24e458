#include "server/grpc/worker.h"

#include <fmt/format.h>

#include <boost/asio/post.hpp>
#include <chrono>
#include <utility>

namespace paddock::grpc {
namespace {

constexpr size_t kReadBytes = 64 << 10;
constexpr size_t kEventsPerRound = 2048;
constexpr size_t kMaxUnacknowledgedBytes = 4 << 20;
// The precision of timeouts.
constexpr auto kTickInterval = std::chrono::milliseconds(250);

}  // namespace

Worker::Worker(boost::asio::io_context& io, const Limits& limits, std::function<void(WorkerReport&&)> report)
    : io_(io), report_(std::move(report)), tick_timer_(io) {
  state_.limits = limits;
}

void Worker::read_clock() {
  state_.now.ns = std::chrono::nanoseconds(std::chrono::steady_clock::now().time_since_epoch()).count();
}

void Worker::adopt(uint64_t id, net::Stream stream, etcd::Caller caller) {
  if (closed_ || (draining_ && caller.has_grpc)) return closed(id);
  read_clock();
  const auto connection = std::make_shared<Connection>(*this, std::move(stream), id, std::move(caller));
  connections_.emplace(id, connection);
  arm_tick();
  connection->read();
}

void Worker::closed(uint64_t id) {
  if (closed_) return;
  connections_.erase(id);
  ConnectionState{state_, id}.add_event(etcd::CallEvent::Kind::disconnected, 0);
  schedule_round_end();
}

void Worker::remark(const etcd::Caller& caller, const std::string& reason) {
  if (remark_pace_.allows())
    remark_ = fmt::format("closed the connection from {} port {}: {}", caller.address, caller.port, reason);
}

void Worker::remark_rejection(const etcd::Caller& caller, const std::string& reason) {
  if (!remark_pace_.allows()) return;
  remark_ = fmt::format("rejected a stream from {} port {}: {}", caller.address, caller.port, reason);
  schedule_round_end();
}

// ---- Input

boost::asio::mutable_buffer Worker::read_buffer() {
  read_clock();
  read_buffer_.resize(kReadBytes);
  return boost::asio::buffer(read_buffer_);
}

bool Worker::is_congested() const {
  return state_.events.size() >= kEventsPerRound || unacknowledged_.load() >= kMaxUnacknowledgedBytes;
}

bool Worker::postpones_read(std::shared_ptr<Connection> connection) {
  if (!is_congested()) return false;
  to_read_.push_back(std::move(connection));
  return true;
}

void Worker::acknowledge(size_t weight) {
  if (unacknowledged_.fetch_sub(weight) < kMaxUnacknowledgedBytes) return;
  boost::asio::post(io_, [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->resume_reads();
  });
}

void Worker::resume_reads() {
  for (const auto& connection : std::exchange(to_read_, {})) connection->read();
}

// ---- Output

std::string& Worker::write_buffer() {
  write_buffer_.clear();
  return write_buffer_;
}

void Worker::deliver(etcd::CallOutput& output) {
  const auto found = connections_.find(output.call.connection);
  if (found != connections_.end()) found->second->deliver(std::move(output));
}

void Worker::flush_soon(std::shared_ptr<Connection> connection) {
  to_flush_.push_back(std::move(connection));
  schedule_round_end();
}

void Worker::flush() {
  // Flushing never adds to the list.
  for (const auto& connection : to_flush_) connection->flush();
  to_flush_.clear();
  if (!state_.events.empty()) schedule_round_end();
}

// ---- Rounds and time

void Worker::schedule_round_end() {
  if (closed_ || std::exchange(round_end_scheduled_, true)) return;
  boost::asio::post(io_, [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->end_round();
  });
}

void Worker::end_round() {
  if (closed_) return;
  if (!state_.events.empty() || !remark_.empty()) {
    WorkerReport report;
    report.events.reserve(std::min(state_.events.size(), kEventsPerRound));
    report.events.swap(state_.events);
    report.remark.swap(remark_);
    for (const etcd::CallEvent& event : report.events) report.weight += sizeof event + event.message.size();
    unacknowledged_ += report.weight;
    report_(std::move(report));
  }
  round_end_scheduled_ = false;
  flush();
  if (!to_read_.empty() && !is_congested()) resume_reads();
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

void Worker::set_draining(bool draining) {
  draining_ = draining;
  read_clock();
  if (draining) for_each_connection(&Connection::drain);
}

void Worker::close() {
  if (std::exchange(closed_, true)) return;
  tick_timer_.cancel();
  for (const auto& [id, connection] : std::exchange(connections_, {})) connection->close();
  to_flush_.clear();
  to_read_.clear();
}

}  // namespace paddock::grpc
