#include "server/net/tls/socket_bio.h"

#include <linux/sock_diag.h>
#include <linux/sockios.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/bio.h>
#include <openssl/ssl.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstddef>
#include <cstdint>

#include "protocol/base/check.h"

namespace paddock::net {
namespace {

// Below the size from which malloc() maps a block of its own.
constexpr size_t kRecordBatchBytes = 192 << 10;

// A low estimate of the bytes that a TCP socket accepts now. Returns 0 if the kernel does not report it.
size_t free_send_space(int socket) {
  std::array<uint32_t, SK_MEMINFO_VARS> memory{};
  socklen_t size = sizeof memory;
  if (::getsockopt(socket, SOL_SOCKET, SO_MEMINFO, memory.data(), &size) != 0) return 0;
  const uint32_t queued = memory[SK_MEMINFO_WMEM_QUEUED];
  const uint32_t limit = memory[SK_MEMINFO_SNDBUF] / 4 * 3;  // the kernel also counts its own overhead
  const uint32_t space = limit - std::min(limit, queued);
  uint32_t unsent_limit = 0;
  size = sizeof unsent_limit;
  if (::getsockopt(socket, IPPROTO_TCP, TCP_NOTSENT_LOWAT, &unsent_limit, &size) != 0 || unsent_limit == 0)
    return space;
  // That limit leaves out the bytes in flight, which are most of the queue for a fast reader.
  uint32_t unsent = queued;
  if (queued > 0) ::ioctl(socket, SIOCOUTQNSD, &unsent);
  return std::min(space, unsent_limit - std::min(unsent_limit, unsent));
}

}  // namespace

bool SocketBio::attach_to(SSL* ssl) {
  // Never freed, because sessions may end during the exit of the process.
  static const BIO_METHOD* const method = [] {
    BIO_METHOD* const made = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "paddock socket");
    PADDOCK_CHECK(made != nullptr, "OpenSSL has no memory for a BIO method");
    BIO_meth_set_read(made, receive);
    BIO_meth_set_write(made, send);
    BIO_meth_set_ctrl(made, control);
    return made;
  }();
  BIO* const bio = BIO_new(method);
  if (bio == nullptr) return false;
  BIO_set_data(bio, this);
  BIO_set_init(bio, 1);
  SSL_set_bio(ssl, bio, bio);
  return true;
}

int SocketBio::receive(BIO* bio, char* to, int space) {
  auto& self = *static_cast<SocketBio*>(BIO_get_data(bio));
  const auto count = static_cast<int>(::recv(self.socket_, to, static_cast<size_t>(space), 0));
  self.is_drained_ = count < space;
  self.has_ended_ = count == 0;
  BIO_clear_retry_flags(bio);
  if (count < 0 && BIO_sock_non_fatal_error(errno) == 1) BIO_set_retry_read(bio);
  return count;
}

int SocketBio::send(BIO* bio, const char* bytes, int size) {
  auto& self = *static_cast<SocketBio*>(BIO_get_data(bio));
  const auto length = static_cast<size_t>(size);
  BIO_clear_retry_flags(bio);
  if (self.hold(bytes, length)) return size;
  const int count = self.held_.empty() ? static_cast<int>(::send(self.socket_, bytes, length, MSG_NOSIGNAL))
                                       : self.send_batch(bytes, length);
  if (count < 0 && BIO_sock_non_fatal_error(errno) == 1) BIO_set_retry_write(bio);
  return count;
}

// Returns false if the record ends the batch.
bool SocketBio::hold(const char* record, size_t size) {
  if (following_bytes_ == 0) return false;
  if (held_.empty()) batch_limit_ = std::min(kRecordBatchBytes, free_send_space(socket_));
  if (held_.size() + size > batch_limit_) return false;
  if (held_.empty()) held_.reserve(std::min(batch_limit_, 2 * size + following_bytes_));
  held_.append(record, size);
  return true;
}

// Sends the held records and `record`. The result is that of a send() of `record` alone.
int SocketBio::send_batch(const char* record, size_t size) {
  batch_limit_ = 0;
  size_t sent = 0;
  int failure = 0;
  while (sent <= held_.size() && failure == 0) {
    std::array<iovec, 2> parts{
        {{held_.data() + sent, held_.size() - sent}, {const_cast<char*>(record), size}}};
    msghdr message{};
    message.msg_iov = parts.data();
    message.msg_iovlen = parts.size();
    if (const ssize_t count = ::sendmsg(socket_, &message, MSG_NOSIGNAL); count > 0) {
      sent += static_cast<size_t>(count);
    } else {
      failure = count < 0 ? errno : EAGAIN;
    }
  }
  const int result = failure == 0 ? static_cast<int>(sent - held_.size()) : -1;
  held_.erase(0, sent);
  held_.shrink_to_fit();
  errno = failure;
  return result;
}

long SocketBio::control(BIO* bio, int command, long /*number*/, void* /*pointer*/) {
  if (command == BIO_C_GET_FD) return static_cast<SocketBio*>(BIO_get_data(bio))->socket_;
  if (command == BIO_CTRL_EOF) return static_cast<SocketBio*>(BIO_get_data(bio))->has_ended_ ? 1 : 0;
  return command == BIO_CTRL_FLUSH ? 1 : 0;
}

}  // namespace paddock::net
