// The cap on the receive buffer of a client, under a memory limit.
//
// The kernel grows a socket's buffer to several megabytes while the server reads quickly. When the server
// then makes the client wait, the buffer fills up, and the kernel charges that to the server's control group.
// Links between servers are never capped, because their throughput bounds that of the ensemble.
#pragma once

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>

namespace paddock::net {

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

// Each holder of a permit has a copy of the port's token, so its use count is the number of permits.
struct BufferPermits {
  const std::shared_ptr<const void> token = std::make_shared<char>();
};

// ReceiveCap decides whether one connection may have a large buffer. A cap comes too late for a buffer that
// has grown, so it decides early, and only once:
// 1. A nearby client is capped when it is accepted. A megabyte then takes it about twelve short round trips.
// 2. A distant client needs a large buffer. When it begins to send much, it takes one of the port's permits
//    until it disconnects. If none is left, it is capped.
//
// Owner: the connection. Threads: the connection's. Concurrent calls can exceed the permits by one each.
class ReceiveCap {
 public:
  // It never caps.
  ReceiveCap() = default;
  // `permits` must outlive it. `max_permits` SIZE_MAX: there is no memory limit, and it never caps.
  ReceiveCap(const BufferPermits& permits, size_t max_permits)
      : permits_(max_permits == SIZE_MAX ? nullptr : &permits), max_permits_(max_permits) {}

  // Call it before the first request is read.
  void accepted(int descriptor) {
    descriptor_ = descriptor;
    if (permits_ == nullptr || !is_nearby(min_rtt_us_of(descriptor))) return;
    permits_ = nullptr;
    cap();
  }
  // The client has begun to send much. True: the thread that owns the socket must cap it now.
  [[nodiscard]] bool note_upload() {
    const BufferPermits* const permits = std::exchange(permits_, nullptr);
    if (permits == nullptr) return false;
    if (static_cast<size_t>(permits->token.use_count() - 1) < max_permits_) permit_ = permits->token;
    return permit_ == nullptr;
  }
  // Requires: the socket is open, and belongs to this thread.
  void cap() const { cap_receive_buffer(descriptor_); }

  // How much of `bytes` the next read may take. Report its result to note_read().
  size_t read_size(size_t bytes) const {
    return permits_ == nullptr || is_in_burst_ ? bytes : kFirstReadBytes;
  }
  void note_read(size_t bytes) { is_in_burst_ = bytes >= kFirstReadBytes; }

  // Without a measurement, Linux reports UINT32_MAX, and gVisor reports 0.
  static bool is_nearby(uint32_t min_rtt_us) { return min_rtt_us > 0 && min_rtt_us < 1000; }

 private:
  // One read of 64 KiB can make the kernel enlarge the buffer to a megabyte, before the server has seen that
  // an upload begins. This size is below the ten segments from which the kernel tunes the buffer.
  static constexpr size_t kFirstReadBytes = 8 << 10;

  // The shortest round trip so far, or 0 if the kernel does not report it. The mean would include the delayed
  // acknowledgments of a TLS handshake.
  static uint32_t min_rtt_us_of(int descriptor) {
    // The kernel's tcp_info up to tcpi_min_rtt, in microseconds. glibc's declaration ends earlier.
    std::array<uint32_t, 38> info{};
    socklen_t length = sizeof info;
    ::getsockopt(descriptor, IPPROTO_TCP, TCP_INFO, info.data(), &length);
    return info.back();
  }

  const BufferPermits* permits_ = nullptr;  // null: it has decided
  bool is_in_burst_ = false;
  int descriptor_ = -1;
  size_t max_permits_ = 0;
  std::shared_ptr<const void> permit_;
};

}  // namespace paddock::net
