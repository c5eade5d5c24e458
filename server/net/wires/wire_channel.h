// WireChannel: the event loop's end of the link to one I/O thread. RelayWire: a connection on that link.
//
// Owner: ClientServer. Threads: the loop thread. The I/O thread runs the other end, a WireWorker.
//
// Invariants
// 1. A connection has one thread and one FIFO queue in each direction from attach() on, so responses and
//    events keep their order.
// 2. The ends share nothing but the two mailboxes and immutable values, and neither ever waits for the other.
// 3. Memory is bounded by credit. The worker reads at most kInputWindow more than the listener has consumed,
//    plus what widen_window() allows. unsent() counts queued output except for less than kUnreportedOutput.
// 4. Output is not written after its `valid_ms`: the worker closes the connection instead. A response that a
//    stalled thread has held back could make a client trust a session that has expired meanwhile.
// 5. Only the worker closes the socket. A message for a closed wire is dropped, and never reaches the
//    connection that gets its slot.
#pragma once

#include <boost/asio/io_context.hpp>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "server/net/threads/mailbox.h"
#include "server/net/wires/wire.h"
#include "server/net/wires/wire_batch.h"

namespace paddock::net {

class RelayWire;
class WireWorker;

class WireChannel : public std::enable_shared_from_this<WireChannel> {
 public:
  // Called on both threads.
  using Clock = std::function<std::chrono::steady_clock::time_point()>;

  static std::shared_ptr<WireChannel> open(
      boost::asio::io_context& loop, boost::asio::io_context& thread,
      Clock clock = [] { return std::chrono::steady_clock::now(); });
  // Use open().
  WireChannel(boost::asio::io_context& loop, boost::asio::io_context& thread, Clock clock);

  // Hands the queued messages to the thread now. Otherwise they leave after the handlers that are ready.
  void flush();
  // Ends the worker. Call it before `thread` is destroyed. Requires: all wires are closed.
  void close();

  // The connections whose sockets the worker has not closed yet.
  size_t size() const { return wires_.size() - free_slots_.size(); }
  // The calls of RelayWire::part() that the worker has not answered yet.
  size_t partings() const { return partings_; }
  // The connections that were closed by invariant 4.
  uint64_t late_closes() const { return late_closes_; }

 private:
  friend class RelayWire;

  uint32_t add(RelayWire& wire, DetachedStream stream);
  void stage(const WireMessage& message);
  void stage_output(uint32_t slot, std::string&& bytes, SharedParts&& shared, int32_t valid_ms);
  void call_again(uint32_t slot);
  void deliver(const WireBatch& batch);

  boost::asio::io_context& loop_;
  boost::asio::io_context& thread_;
  const Clock clock_;
  std::shared_ptr<Mailbox<WireBatch>> to_worker_;
  std::shared_ptr<Mailbox<WireBatch>> to_loop_;
  std::shared_ptr<WireWorker> worker_;
  std::vector<RelayWire*> wires_;  // by slot; null once the wire is closed
  std::vector<uint32_t> free_slots_;
  std::vector<uint32_t> again_;  // wires whose listener wants input that is already here
  WireBatch staged_;
  bool flush_posted_ = false;
  size_t partings_ = 0;
  uint64_t late_closes_ = 0;
};

class RelayWire final : public Wire {
 public:
  // The wire is closed until attach().
  explicit RelayWire(WireListener& listener) : listener_(listener) {}
  ~RelayWire() { close(Ending::abruptly); }

  // Gives the socket to the channel's thread. `channel` must outlive the time for which the wire is open.
  void attach(WireChannel& channel, DetachedStream stream);
  // Lets the worker read up to `bytes` beyond the window, once. For the backlog of a rate-limited client.
  void widen_window(size_t bytes);
  // The bytes that the worker may still read because of widen_window().
  size_t extra_window() const { return extra_window_; }

  size_t read_some(std::span<char> space, Error& error) override;
  void want_input() override;
  bool has_input() override { return !unread_.empty(); }
  void cap_input() override;
  bool send(std::string&& bytes, int32_t valid_ms) override { return send(std::move(bytes), {}, valid_ms); }
  bool send(std::string&& bytes, SharedParts&& shared, int32_t valid_ms) override;
  void retry_output() override;
  size_t unsent() const override;
  void confirm_output() override;
  bool is_blocked() const override { return blocked_; }
  bool is_acknowledged() override;
  Parting part(bool whatever_comes) override;
  void close(Ending ending) override;

 private:
  friend class WireChannel;

  void receive(const WireMessage& message, std::string_view bytes);
  void receive_input(std::string_view bytes);
  void notify_readable();
  void return_credit(size_t consumed);

  WireListener& listener_;
  WireChannel* channel_ = nullptr;  // null while the wire is closed
  uint32_t slot_ = 0;
  bool wants_input_ = false;
  bool called_again_ = false;
  bool ended_ = false;
  bool blocked_ = false;
  bool confirms_ = false;
  bool acknowledged_ = true;
  bool parting_ = false;
  bool parts_whatever_comes_ = false;
  std::string_view unread_;  // the end of `stored_`, or a part of the batch that is being delivered
  uint64_t consumed_ = 0;
  size_t credit_due_ = 0;
  size_t extra_window_ = 0;
  size_t unreported_ = 0;  // output that the worker has not reported as taken
  std::string stored_;
};

}  // namespace paddock::net
