// TlsSession: TLS over one socket that does not block. The handshake happens within reading and writing.
//
// OpenSSL works on the socket itself: Asio's ssl::stream loses what it has encrypted when a socket that does
// not block takes only a part of it, and its asynchronous reads would hold a buffer for each idle connection.
//
// Owner: a Stream, which keeps the socket open for as long. Threads: one at a time.
#pragma once

#include <boost/system/error_code.hpp>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/certs/openssl_handles.h"
#include "server/net/tls/socket_bio.h"

namespace paddock::net {

// A ClientHello's. Plain, it would be a client's frame of 352 MiB, a server id that nobody gives, or a packet
// of no known type.
inline constexpr char kFirstByteOfTls = 0x16;

class TlsSession {
 public:
  // A verifying client goes on only with a server whose certificate is trusted; who else verifies whom is the
  // context's affair.
  enum class Side { server, client, verifying_client };

  TlsSession(SSL_CTX* context, int socket, Side side);

  // Lets the server's sessions of `context` choose among the protocols of offer_protocols().
  static void enable_alpn(SSL_CTX* context);
  // The server's ALPN protocols, in order of preference. Call it before the handshake.
  void offer_protocols(const std::vector<std::string>& protocols);
  // The protocol that ALPN chose; empty if there is none.
  std::string protocol() const;

  // Reading and writing do it, too. would_block: not done yet.
  void shake_hands(boost::system::error_code& error);
  // As many bytes as there are, up to `space`. would_block: none now.
  size_t read_some(char* to, size_t space, boost::system::error_code& error);
  // After would_block, the next call must begin with the bytes that were not written. With
  // `following_bytes`, the caller promises to write that much more at once if this call takes everything.
  size_t write_some(std::string_view bytes, boost::system::error_code& error, size_t following_bytes = 0);

  // What the socket must be ready for, for reading (or writing) to go on; nothing: it can go on now.
  enum class Awaits { nothing, input, output };
  Awaits read_awaits() const { return read_awaits_; }
  Awaits write_awaits() const { return write_awaits_; }

  bool is_server() const { return SSL_is_server(ssl_.get()) == 1; }
  bool is_resumed() const { return SSL_session_reused(ssl_.get()) == 1; }
  bool is_secured() const { return SSL_is_init_finished(ssl_.get()) == 1; }
  // Null if the peer has not shown one. Whoever shows one has been verified.
  certs::CertificatePtr peer_certificate() const;
  // Up to the one that is trusted; empty if there is no certificate, or nobody verified it.
  certs::Certificates verified_chain() const;
  // Why OpenSSL alone would not have believed that certificate; empty: it would
  // (protocol/certs/java_trust.h).
  std::string indulgence() const;
  // Says goodbye, if there was a hello; what cannot be sent now is not sent.
  void say_goodbye();
  // Why a call failed.
  const std::string& reason() const { return reason_; }

 private:
  bool blocked(int result, Awaits& awaits, boost::system::error_code& error);
  void look_for_alert();

  SocketBio socket_;  // `ssl_` points to it
  certs::SslPtr ssl_;
  std::unique_ptr<std::string> protocols_;  // in ALPN's encoding; `ssl_` points to it
  Awaits read_awaits_ = Awaits::input;
  Awaits write_awaits_ = Awaits::output;
  bool broken_ = false;
  std::string reason_;
};

}  // namespace paddock::net
