// The cap on the receive buffer of a client that sends much.
//
// The kernel grows a socket's buffer to several megabytes while the server reads quickly. When the server
// then makes the client wait, the buffer fills up, and the kernel charges that to the server's control group.
// Links between servers are never capped, because their throughput bounds that of the ensemble.
#pragma once

#include <sys/socket.h>

#include <cstddef>
#include <memory>

namespace paddock::net {

// One read of 64 KiB can make the kernel enlarge the buffer to a megabyte, before the server has seen that an
// upload begins. A connection that may need a cap therefore begins each burst with a read of this size, which
// is below the ten segments from which the kernel tunes the buffer.
inline constexpr size_t kFirstReadBytes = 8 << 10;

// Keeps the buffer at its present size, which is 128 KiB before it has grown, for as long as the connection
// lasts. A smaller size would drop packets that the client was allowed to send. Its retransmissions would
// then back off for up to two minutes, and it would look dead. A failure leaves the buffer as it was.
inline void cap_receive_buffer(int descriptor) {
  int bytes = 0;
  socklen_t length = sizeof bytes;
  if (::getsockopt(descriptor, SOL_SOCKET, SO_RCVBUF, &bytes, &length) != 0) return;
  bytes /= 2;  // the kernel doubles it, and applies net.core.rmem_max
  ::setsockopt(descriptor, SOL_SOCKET, SO_RCVBUF, &bytes, sizeof bytes);
}

// A cap comes too late for a buffer that has grown. So only a bounded number of the connections that send
// much may let theirs grow, and the others are capped when they begin.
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
