#include "tests/sim/slow_link.h"

#include <algorithm>
#include <iterator>

namespace paddock::sim {
namespace {

constexpr int64_t kPartsPerSecond = 20;

}  // namespace

void SlowLink::send(size_t bytes, Order order, Connection::Action deliver) {
  auto place = queue_.end();
  while (order == Order::urgent && place != queue_.begin() && std::prev(place)->order == Order::yields)
    --place;
  queue_.insert(place, {bytes, bytes, order, std::move(deliver)});
  queued_bytes_ += bytes;
  pump();
}

void SlowLink::pump() {
  const int64_t rate = net_.bytes_per_s(connection_->machine(side_), connection_->machine(other(side_)));
  if (rate == 0) return flush();
  if (is_busy_ || queue_.empty()) return;
  const size_t bytes = std::min(queue_.front().unsent, static_cast<size_t>(rate / kPartsPerSecond + 1));
  send_part(bytes);
  is_busy_ = true;
  net_.scheduler().after_ns(static_cast<int64_t>(bytes) * 1'000'000'000 / rate, [weak = weak_from_this()] {
    if (const auto self = weak.lock()) {
      self->is_busy_ = false;
      self->pump();
    }
  });
}

void SlowLink::send_part(size_t bytes) {
  Packet& packet = queue_.front();
  packet.unsent -= bytes;
  queued_bytes_ -= bytes;
  if (packet.unsent > 0) return connection_->send(side_, 0, receiving_);
  connection_->send(side_, packet.bytes, std::move(packet.deliver));
  queue_.pop_front();
}

void SlowLink::flush() {
  while (!queue_.empty()) send_part(queue_.front().unsent);
}

}  // namespace paddock::sim
