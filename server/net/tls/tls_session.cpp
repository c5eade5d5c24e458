#include "server/net/tls/tls_session.h"

#include <algorithm>
#include <boost/asio/error.hpp>
#include <cerrno>
#include <cstring>
#include <limits>

#include "protocol/base/check.h"
#include "protocol/certs/java_trust.h"
#include "server/net/tls/revocation_registry.h"

namespace paddock::net {
namespace {

namespace error_of = boost::asio::error;

std::string revocation_reason(const SSL* ssl) {
  return "the certificate of " + revoked_subject_of(ssl) + " is revoked by the file revoked-certificates";
}

// What verification found wrong tells more than "certificate verify failed".
std::string reason_of(const SSL* ssl, int saved_errno) {
  const long verified = SSL_get_verify_result(ssl);
  // Newer versions of OpenSSL, such as 3.5, also queue a socket's error, for which they have no text.
  if (const unsigned long oldest = ERR_peek_error(); ERR_SYSTEM_ERROR(oldest)) {
    saved_errno = ERR_GET_REASON(oldest);
    ERR_clear_error();
  }
  std::string reason =
      ERR_peek_error() == 0 && saved_errno != 0 ? std::strerror(saved_errno) : certs::take_openssl_reason();
  if (!revoked_subject_of(ssl).empty()) return revocation_reason(ssl);
  if (verified != X509_V_OK) reason += std::string(": ") + X509_verify_cert_error_string(verified);
  return reason;
}

int clamp(size_t size) {
  return static_cast<int>(std::min<size_t>(size, std::numeric_limits<int>::max()));
}

// ERR_clear_error() takes as long as the encryption of a small record, even if there is nothing to clear.
void forget_errors() {
  if (ERR_peek_error() != 0) ERR_clear_error();
  errno = 0;
}

int select_protocol(SSL* ssl, const unsigned char** chosen, unsigned char* length,
                    const unsigned char* offered, unsigned offered_length, void*) {
  const auto* const own = static_cast<const std::string*>(SSL_get_app_data(ssl));
  if (own == nullptr || offered_length == 0) return SSL_TLSEXT_ERR_NOACK;
  const int outcome = SSL_select_next_proto(const_cast<unsigned char**>(chosen), length,
                                            reinterpret_cast<const unsigned char*>(own->data()),
                                            static_cast<unsigned>(own->size()), offered, offered_length);
  return outcome == OPENSSL_NPN_NEGOTIATED ? SSL_TLSEXT_ERR_OK : SSL_TLSEXT_ERR_NOACK;
}

}  // namespace

TlsSession::TlsSession(SSL_CTX* context, int socket, Side side) : socket_(socket), ssl_(SSL_new(context)) {
  PADDOCK_CHECK(ssl_ && socket_.attach_to(ssl_.get()), "OpenSSL gave no session: {}",
                certs::take_openssl_reason());
  if (side == Side::server) {
    SSL_set_accept_state(ssl_.get());
  } else {
    SSL_set_connect_state(ssl_.get());
    if (side == Side::verifying_client) SSL_set_verify(ssl_.get(), SSL_VERIFY_PEER, nullptr);
  }
}

void TlsSession::enable_alpn(SSL_CTX* context) {
  SSL_CTX_set_alpn_select_cb(context, select_protocol, nullptr);
}

void TlsSession::offer_protocols(const std::vector<std::string>& protocols) {
  if (protocols.empty()) return;
  protocols_ = std::make_unique<std::string>();
  for (const std::string& name : protocols) *protocols_ += static_cast<char>(name.size()) + name;
  SSL_set_app_data(ssl_.get(), protocols_.get());
}

std::string TlsSession::protocol() const {
  const unsigned char* name = nullptr;
  unsigned length = 0;
  SSL_get0_alpn_selected(ssl_.get(), &name, &length);
  return length == 0 ? std::string() : std::string(reinterpret_cast<const char*>(name), length);
}

void TlsSession::shake_hands(boost::system::error_code& error) {
  ERR_clear_error();
  errno = 0;
  const int result = SSL_do_handshake(ssl_.get());
  if (result != 1) {
    blocked(result, read_awaits_, error);
    return;
  }
  const auto socket = static_cast<int>(BIO_get_fd(SSL_get_rbio(ssl_.get()), nullptr));
  if (!register_connection(ssl_.get(), socket)) {
    broken_ = true;
    reason_ = revocation_reason(ssl_.get());
    error = error_of::connection_aborted;
    return;
  }
  read_awaits_ = Awaits::nothing;
  error = {};
}

size_t TlsSession::read_some(char* to, size_t space, boost::system::error_code& error) {
  size_t count = 0;
  error = {};
  read_awaits_ = Awaits::nothing;
  socket_.expect_input();
  while (count < space) {
    // This saves the system call that would find nothing.
    if (count > 0 && socket_.is_drained() && SSL_has_pending(ssl_.get()) == 0) {
      read_awaits_ = Awaits::input;
      break;
    }
    forget_errors();
    const int result = SSL_read(ssl_.get(), to + count, clamp(space - count));
    if (result > 0) {
      count += static_cast<size_t>(result);
      continue;
    }
    const bool again = blocked(result, read_awaits_, error);
    // A failure behind bytes is met again by the next call, which has nothing else to tell.
    if (count > 0) {
      if (!again) read_awaits_ = Awaits::nothing;
      error = {};
    }
    break;
  }
  return count;
}

size_t TlsSession::write_some(std::string_view bytes, boost::system::error_code& error,
                              size_t following_bytes) {
  size_t count = 0;
  write_awaits_ = Awaits::output;
  while (count < bytes.size()) {
    forget_errors();
    // With a CBC cipher, OpenSSL can send much of a longer buffer without reporting it. It then rejects a
    // retry that offers less than that.
    const size_t record = std::min<size_t>(bytes.size() - count, SSL3_RT_MAX_PLAIN_LENGTH);
    // A handshake waits for the peer's response, so its records are never held.
    const size_t following = bytes.size() - count - record + following_bytes;
    if (following > 0 && is_secured()) socket_.expect_output(following);
    const int result = SSL_write(ssl_.get(), bytes.data() + count, clamp(record));
    socket_.expect_output(0);
    if (result <= 0) {
      if (!blocked(result, write_awaits_, error)) look_for_alert();
      break;
    }
    count += static_cast<size_t>(result);
  }
  return count;
}

// A peer that rejects our certificate sends an alert and closes. Our next write then fails with "Broken pipe",
// and the real reason is still unread.
void TlsSession::look_for_alert() {
  char next = 0;
  SSL_peek(ssl_.get(), &next, 1);
  const unsigned long failure = ERR_peek_error();
  if (ERR_GET_LIB(failure) == ERR_LIB_SSL && ERR_GET_REASON(failure) >= SSL_AD_REASON_OFFSET)
    reason_ = certs::take_openssl_reason();
  ERR_clear_error();
}

// True: to be tried again when the socket is ready. False: the connection is over.
bool TlsSession::blocked(int result, Awaits& awaits, boost::system::error_code& error) {
  const int saved_errno = errno;
  const int why = broken_ ? SSL_ERROR_SSL : SSL_get_error(ssl_.get(), result);
  if (why == SSL_ERROR_WANT_READ || why == SSL_ERROR_WANT_WRITE) {
    awaits = why == SSL_ERROR_WANT_READ ? Awaits::input : Awaits::output;
    error = error_of::would_block;
    return true;
  }
  awaits = Awaits::input;
  error = why == SSL_ERROR_ZERO_RETURN ? error_of::make_error_code(error_of::eof)
                                       : error_of::make_error_code(error_of::connection_aborted);
  if (reason_.empty()) reason_ = why == SSL_ERROR_ZERO_RETURN ? "closed" : reason_of(ssl_.get(), saved_errno);
  broken_ = why != SSL_ERROR_ZERO_RETURN;
  return false;
}

certs::CertificatePtr TlsSession::peer_certificate() const {
  return certs::CertificatePtr(SSL_get1_peer_certificate(ssl_.get()));
}

certs::Certificates TlsSession::verified_chain() const {
  const STACK_OF(X509)* const chain = SSL_get0_verified_chain(ssl_.get());
  certs::Certificates certificates;
  for (int i = 0; chain != nullptr && i < sk_X509_num(chain); ++i) {
    X509* const each = sk_X509_value(chain, i);
    X509_up_ref(each);
    certificates.emplace_back(each);
  }
  return certificates;
}

std::string TlsSession::indulgence() const {
  return certs::indulgence_of(ssl_.get());
}

void TlsSession::say_goodbye() {
  if (broken_ || !is_secured()) return;
  SSL_shutdown(ssl_.get());
  ERR_clear_error();
}

}  // namespace paddock::net
