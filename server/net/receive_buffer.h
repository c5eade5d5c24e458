// The cap on the receive buffer of a client whose requests wait.
//
// The kernel grows a socket's buffer to several megabytes while the server reads quickly. When the server
// then makes the client wait, the buffer fills up, and the kernel charges that to the server's control group.
// Links between servers are never capped, because their throughput bounds that of the ensemble.
#pragma once

#include <sys/socket.h>

#include <cstddef>
#include <memory>

namespace paddock::net {

// The size with which Linux starts a connection, so the cap enlarges no buffer.
inline constexpr int kCappedReceiveBytes = 128 << 10;

// Lasts as long as the connection, because Linux does not tune the buffer again. Bytes that have arrived stay
// readable. A failure leaves the buffer as it was.
inline void cap_receive_buffer(int descriptor) {
  constexpr int kRequestedBytes = kCappedReceiveBytes / 2;  // the kernel doubles it
  ::setsockopt(descriptor, SOL_SOCKET, SO_RCVBUF, &kRequestedBytes, sizeof kRequestedBytes);
}

// A cap comes too late for the bytes that a large buffer has already taken. So only a bounded number of the
// connections that upload may have one, and the others are capped at their first upload.
//
// Threads: any. Concurrent calls can exceed the bound by one each.
class BufferPermits {
 public:
  // Its holder may keep a large buffer. Destroying it frees the permit.
  using Permit = std::shared_ptr<const void>;

  // Returns null if `most` permits are taken.
  Permit take(size_t most) const {
    return static_cast<size_t>(token_.use_count() - 1) < most ? token_ : nullptr;
  }

 private:
  const Permit token_ = std::make_shared<char>();
};

}  // namespace paddock::net
