// SocketBio connects an OpenSSL session to a socket that does not block.
//
// OpenSSL's own socket BIO calls read() and write(), which pass through the kernel's file layer. This one
// calls recv() and send(), which cost less, and reports when a read has emptied the socket. It also
// joins the records of a large write, because a send() for each costs about as much as their encryption.
//
// Invariant: OpenSSL learns that the last record of a batch is sent only after all earlier ones are. The
// writer therefore retries until nothing is held here. A batch is no larger than the socket's free space,
// so a slow reader normally leaves nothing here.
//
// Owner: a TlsSession, whose SSL object must be freed first. Threads: one at a time.
#pragma once

#include <openssl/types.h>

#include <cstddef>
#include <string>

namespace paddock::net {

class SocketBio {
 public:
  // The socket stays the caller's.
  explicit SocketBio(int socket) : socket_(socket) {}
  SocketBio(const SocketBio&) = delete;
  SocketBio& operator=(const SocketBio&) = delete;

  // Returns false if OpenSSL has no memory.
  [[nodiscard]] bool attach_to(SSL* ssl);

  // Whether the latest read since expect_input() has left the socket empty.
  bool is_drained() const { return is_drained_; }
  void expect_input() { is_drained_ = false; }

  // Announces the next record. `following_bytes` of plain text will be written directly after it, unless
  // the socket is full. Call it with 0 when the record has been written.
  void expect_output(size_t following_bytes) { following_bytes_ = following_bytes; }

 private:
  static int receive(BIO* bio, char* to, int space);
  static int send(BIO* bio, const char* bytes, int size);
  static long control(BIO* bio, int command, long number, void* pointer);

  bool hold(const char* record, size_t size);
  int send_batch(const char* record, size_t size);

  const int socket_;
  bool is_drained_ = false;
  bool has_ended_ = false;
  size_t following_bytes_ = 0;
  size_t batch_limit_ = 0;  // in bytes; 0 once the batch has been offered to the socket
  std::string held_;        // encrypted, and reported to OpenSSL as sent
};

}  // namespace paddock::net
