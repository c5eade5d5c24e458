// Mailbox: a FIFO queue of messages from one io_context to another. The writer collects the messages of a
// round and hands them over together, so a batch costs one lock and at most one wake-up.
//
// The two contexts may be the same. The reader's handler is never called from within push() or flush().
//
// Use it wherever order matters and several threads produce. asio::post keeps only the order of one thread's
// handlers: what a context's own thread posts waits in a private queue, where other threads overtake it.
//
// The queue has no limit and never blocks: its users must bound what they send, for example by credit.
//
// Owner: both sides, through shared_ptr. Each context must outlive the calls that post to it. Messages that
// were not delivered are destroyed with the mailbox, on any thread.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <functional>
#include <iterator>
#include <memory>
#include <mutex>
#include <utility>
#include <vector>

namespace paddock::net {

template <class Message>
class Mailbox : public std::enable_shared_from_this<Mailbox<Message>> {
 public:
  // Runs on the reader's thread with all messages that have arrived. It may move from them.
  using Handler = std::function<void(std::vector<Message>&)>;

  // Create it with std::make_shared.
  Mailbox(boost::asio::io_context& writer, boost::asio::io_context& reader, Handler handler)
      : writer_(writer), reader_(reader), handler_(std::move(handler)) {}

  // Writer's thread. The message leaves with the next flush(), or after the handlers that are ready now.
  void push(Message message) {
    staged_.push_back(std::move(message));
    if (std::exchange(flush_posted_, true)) return;
    boost::asio::post(writer_, [self = this->shared_from_this()] {
      self->flush_posted_ = false;
      self->flush();
    });
  }

  // Writer's thread. Hands over the pushed messages now. Cheap if there are none.
  void flush() {
    if (staged_.empty()) return;
    std::unique_lock lock(mutex_);
    if (closed_) {
      lock.unlock();
      return staged_.clear();
    }
    if (!queued_.empty()) {
      queued_.insert(queued_.end(), std::make_move_iterator(staged_.begin()),
                     std::make_move_iterator(staged_.end()));
      return staged_.clear();
    }
    queued_.swap(staged_);
    lock.unlock();
    wake_reader();
  }

  // Any thread. Hands over one message now, ahead of those that the writer has not flushed.
  void send(Message message) {
    std::unique_lock lock(mutex_);
    if (closed_) return;
    queued_.push_back(std::move(message));
    if (queued_.size() > 1) return;
    lock.unlock();
    wake_reader();
  }

  // Reader's thread. The handler is not called again, and later messages are dropped.
  void close() {
    const std::lock_guard lock(mutex_);
    closed_ = true;
  }

 private:
  void wake_reader() {
    boost::asio::post(reader_, [self = this->shared_from_this()] { self->deliver(); });
  }

  void deliver() {
    {
      const std::lock_guard lock(mutex_);
      if (closed_) return;
      delivered_.swap(queued_);
    }
    handler_(delivered_);
    delivered_.clear();
  }

  boost::asio::io_context& writer_;
  boost::asio::io_context& reader_;
  const Handler handler_;
  std::vector<Message> staged_;     // the writer's
  bool flush_posted_ = false;       // the writer's
  std::vector<Message> delivered_;  // the reader's
  std::mutex mutex_;                // guards the two members below
  std::vector<Message> queued_;     // while it is not empty, a call of deliver() is pending
  bool closed_ = false;
};

}  // namespace paddock::net
