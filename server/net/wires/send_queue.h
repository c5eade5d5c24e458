// SendQueue holds the output of a connection that its socket has not taken. Large values stay shared with the
// tree and with other connections, and each is released as soon as it is written.
//
// Owner: a SocketWire. Threads: the wire's. An empty queue holds no memory.
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "server/net/wires/shared_parts.h"

namespace paddock::net {

class SendQueue {
 public:
  bool empty() const { return size_ == 0; }
  size_t size() const { return size_; }  // in bytes

  void append(std::string_view bytes);
  // The first `written` bytes have been sent already. Requires: `written` is 0 unless the queue is empty.
  void append(std::string&& bytes, SharedParts&& shared, size_t written = 0);
  // Fills the start of `views` with the next bytes, up to `max_bytes`, and returns how many it has filled.
  // They are valid until the queue changes.
  size_t head(std::span<std::string_view> views, size_t max_bytes) const;
  // Requires: count <= size().
  void consume(size_t count);
  void clear() { *this = {}; }

 private:
  struct Output {
    std::string bytes;
    SharedParts shared;

    // Pieces of `bytes` alternate with the shared parts. They may be empty.
    size_t piece_count() const { return 2 * shared.size() + 1; }
    std::string_view piece(size_t number) const;
  };

  std::vector<Output> outputs_;
  size_t size_ = 0;
  // The next byte to send
  size_t output_ = 0;
  size_t piece_ = 0;
  size_t offset_ = 0;
};

}  // namespace paddock::net
