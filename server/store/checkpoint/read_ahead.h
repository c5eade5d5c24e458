// ReadAhead: items that a thread of its own reads while their user works on those before.
//
// Owner: the thread that uses them. It may be destroyed whether everything was read or not.
//
// Invariant: no more than kItems items are in memory. They are filled again and again, so that they keep what
// memory they have.
#pragma once

#include <pthread.h>

#include <condition_variable>
#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <thread>
#include <utility>
#include <vector>

namespace paddock::store {

template <class Item>
class ReadAhead {
 public:
  static constexpr size_t kItems = 3;

  // `fill`: on the reading thread; false if there is nothing more, and the item is not used. It is not called
  // again then.
  explicit ReadAhead(std::function<bool(Item&)> fill) : fill_(std::move(fill)) {
    for (size_t i = 0; i < kItems; ++i) empty_.push_back(std::make_unique<Item>());
    thread_ = std::thread([this] { read(); });
  }
  ~ReadAhead() {
    {
      const std::lock_guard lock(mutex_);
      wanted_ = false;
    }
    changed_.notify_all();
    thread_.join();
  }
  ReadAhead(const ReadAhead&) = delete;
  ReadAhead& operator=(const ReadAhead&) = delete;

  // Valid until the next call; null at the end. What `fill` has written is the caller's to read then.
  Item* next() {
    std::unique_lock lock(mutex_);
    if (used_) {
      empty_.push_back(std::move(used_));
      changed_.notify_all();
    }
    changed_.wait(lock, [this] { return ended_ || !full_.empty(); });
    if (full_.empty()) return nullptr;
    used_ = std::move(full_.front());
    full_.pop_front();
    return used_.get();
  }

 private:
  // One to fill; null: no more are wanted.
  std::unique_ptr<Item> take_empty() {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [this] { return !wanted_ || !empty_.empty(); });
    if (!wanted_) return nullptr;
    std::unique_ptr<Item> item = std::move(empty_.back());
    empty_.pop_back();
    return item;
  }

  void read() {
    ::pthread_setname_np(::pthread_self(), "paddock-load");
    while (std::unique_ptr<Item> item = take_empty()) {
      const bool is_filled = fill_(*item);
      const std::lock_guard lock(mutex_);
      if (is_filled) full_.push_back(std::move(item));
      ended_ = !is_filled;
      changed_.notify_all();
      if (ended_) return;
    }
  }

  const std::function<bool(Item&)> fill_;
  std::unique_ptr<Item> used_;  // the user's
  std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<std::unique_ptr<Item>> full_;
  std::vector<std::unique_ptr<Item>> empty_;
  bool ended_ = false;
  bool wanted_ = true;
  std::thread thread_;  // last: it uses all above
};

}  // namespace paddock::store
