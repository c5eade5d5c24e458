// Bytes: an immutable, counted run of bytes. A transaction is encoded once into one of these; the log, every
// peer link and the history then share it. Copying costs one atomic increment; safe to hand to other threads.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <utility>

namespace paddock {

class Bytes {
 public:
  Bytes() = default;
  explicit Bytes(std::string content) : size_(content.size()) {
    auto owner = std::make_shared<const std::string>(std::move(content));
    const char* const data = owner->data();
    data_ = {std::move(owner), data};
  }
  // Requires: nobody changes the `size` bytes at `data` once they are shared.
  Bytes(std::shared_ptr<const char> data, size_t size) : data_(std::move(data)), size_(size) {}

  std::string_view view() const { return {data_.get(), size()}; }
  size_t size() const { return data_ ? size_ : 0; }
  // As std::string_view::substr(). The part keeps all of the memory alive.
  Bytes part(size_t offset, size_t count) && {
    const std::string_view bytes = view().substr(offset, count);
    return {{std::move(data_), bytes.data()}, bytes.size()};
  }
  bool empty() const { return size() == 0; }
  friend bool operator==(const Bytes& a, const Bytes& b) { return a.view() == b.view(); }

 private:
  std::shared_ptr<const char> data_;  // null after a move
  size_t size_ = 0;
};

}  // namespace paddock
