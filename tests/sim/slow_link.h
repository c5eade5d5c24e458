// SlowLink: the send queue of one end of a learner link, drained at the bandwidth that Net allows. Without a
// limit, everything goes straight to the connection.
//
// It models server/net/peers/learner_link.h. A large packet arrives in parts, and the receiver hears of each.
// An urgent packet overtakes the packets that yield, even one that is partly sent.
//
// Owner: LearnerPort. What is still queued is lost when the link is destroyed.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <utility>

#include "tests/sim/net.h"

namespace paddock::sim {

class SlowLink : public std::enable_shared_from_this<SlowLink> {
 public:
  enum class Order : uint8_t { fixed, yields, urgent };

  // `receiving` runs at the other end when a part of a packet arrives.
  SlowLink(Net& net, std::shared_ptr<Connection> connection, Side side, Connection::Action receiving)
      : net_(net), connection_(std::move(connection)), side_(side), receiving_(std::move(receiving)) {}

  void send(size_t bytes, Order order, Connection::Action deliver);
  // Hands all that is queued to the connection, which is about to be closed.
  void flush();
  size_t queued_bytes() const { return queued_bytes_; }

 private:
  struct Packet {
    size_t bytes = 0;
    size_t unsent = 0;
    Order order = Order::fixed;
    Connection::Action deliver;
  };

  void pump();
  void send_part(size_t bytes);

  Net& net_;
  const std::shared_ptr<Connection> connection_;
  const Side side_;
  const Connection::Action receiving_;
  std::deque<Packet> queue_;
  size_t queued_bytes_ = 0;
  bool is_busy_ = false;  // with the last part that was sent
};

}  // namespace paddock::sim
