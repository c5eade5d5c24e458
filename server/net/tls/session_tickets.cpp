#include "server/net/tls/session_tickets.h"

#include <openssl/core_names.h>
#include <openssl/rand.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <mutex>
#include <optional>
#include <string_view>
#include <utility>

#include "protocol/certs/openssl_handles.h"
#include "server/net/tls/revocation_registry.h"

namespace paddock::net {
namespace {

struct TicketKey {
  std::array<unsigned char, 16> name{};
  std::array<unsigned char, 32> cipher{};
  std::array<unsigned char, 32> mac{};
  std::time_t created = 0;
};

class TicketKeys {
 public:
  explicit TicketKeys(std::function<std::time_t()> clock) : clock_(std::move(clock)) {}

  std::time_t now() const { return clock_(); }

  // Nothing if the system gives no random bytes.
  std::optional<TicketKey> current() {
    const std::lock_guard lock(mutex_);
    if (current_ && age(*current_) < kResumptionLifetime) return current_;
    TicketKey key;
    key.created = now();
    if (!fill(key.name) || !fill(key.cipher) || !fill(key.mac)) return std::nullopt;
    previous_ = std::exchange(current_, key);
    return current_;
  }

  std::optional<TicketKey> find(const unsigned char* name) {
    const std::lock_guard lock(mutex_);
    for (const auto& key : {current_, previous_}) {
      if (key && std::equal(key->name.begin(), key->name.end(), name) && age(*key) < 2 * kResumptionLifetime)
        return key;
    }
    return std::nullopt;
  }

 private:
  template <size_t Size>
  static bool fill(std::array<unsigned char, Size>& bytes) {
    return RAND_priv_bytes(bytes.data(), Size) == 1;
  }
  // A clock that is set back ages a key too.
  std::chrono::seconds age(const TicketKey& key) const {
    return std::chrono::abs(std::chrono::seconds(now() - key.created));
  }

  const std::function<std::time_t()> clock_;
  std::mutex mutex_;
  std::optional<TicketKey> current_;
  std::optional<TicketKey> previous_;
};

int ticket_keys_index() {
  static const int index = SSL_CTX_get_ex_new_index(
      0, nullptr, nullptr, nullptr,
      [](void*, void* keys, CRYPTO_EX_DATA*, int, long, void*) { delete static_cast<TicketKeys*>(keys); });
  return index;
}

TicketKeys& ticket_keys_of(const SSL* ssl) {
  return *static_cast<TicketKeys*>(SSL_CTX_get_ex_data(SSL_get_SSL_CTX(ssl), ticket_keys_index()));
}

// Returns 1 if the contexts are ready, 0 if there is no key, and -1 after an error.
int use_ticket_key(SSL* ssl, unsigned char* name, unsigned char* iv, EVP_CIPHER_CTX* cipher, EVP_MAC_CTX* mac,
                   int encrypts) {
  TicketKeys& keys = ticket_keys_of(ssl);
  std::optional<TicketKey> key = encrypts != 0 ? keys.current() : keys.find(name);
  if (!key) return 0;
  if (encrypts != 0) {
    std::copy(key->name.begin(), key->name.end(), name);
    if (RAND_bytes(iv, EVP_CIPHER_get_iv_length(EVP_aes_256_cbc())) != 1) return -1;
  }
  char digest[] = "SHA256";
  const std::array parameters{OSSL_PARAM_construct_utf8_string(OSSL_MAC_PARAM_DIGEST, digest, 0),
                              OSSL_PARAM_construct_end()};
  const bool ready =
      EVP_CipherInit_ex(cipher, EVP_aes_256_cbc(), nullptr, key->cipher.data(), iv, encrypts) == 1 &&
      EVP_MAC_init(mac, key->mac.data(), key->mac.size(), parameters.data()) == 1;
  return ready ? 1 : -1;
}

// The time until which the session may be resumed. It travels in the ticket.
std::optional<std::time_t> resumable_until(SSL_SESSION* session) {
  void* data = nullptr;
  size_t size = 0;
  std::time_t until = 0;
  if (SSL_SESSION_get0_ticket_appdata(session, &data, &size) != 1 || size != sizeof until)
    return std::nullopt;
  std::memcpy(&until, data, size);
  return until;
}

// A resumed session keeps the limit of its full handshake.
int limit_new_ticket(SSL* ssl, void*) {
  SSL_SESSION* const session = SSL_get_session(ssl);
  if (resumable_until(session)) return 1;
  std::time_t until = ticket_keys_of(ssl).now() + kResumptionLifetime.count();
  const STACK_OF(X509)* const chain = SSL_get0_verified_chain(ssl);
  for (int i = 0; i < sk_X509_num(chain); ++i) {
    std::tm end{};
    const bool is_known = ASN1_TIME_to_tm(X509_get0_notAfter(sk_X509_value(chain, i)), &end) == 1;
    until = std::min(until, is_known ? ::timegm(&end) : 0);
  }
  return SSL_SESSION_set1_ticket_appdata(session, &until, sizeof until);
}

SSL_TICKET_RETURN judge_ticket(SSL* ssl, SSL_SESSION* session, const unsigned char*, size_t,
                               SSL_TICKET_STATUS status, void*) {
  const bool decrypted = status == SSL_TICKET_SUCCESS || status == SSL_TICKET_SUCCESS_RENEW;
  if (!decrypted || ticket_keys_of(ssl).now() >= resumable_until(session).value_or(0))
    return SSL_TICKET_RETURN_IGNORE_RENEW;
  // The full handshake then tells the client why it is refused.
  if (is_revoked(SSL_SESSION_get0_peer(session))) return SSL_TICKET_RETURN_IGNORE_RENEW;
  // TLS 1.3 clients use a ticket once.
  return SSL_version(ssl) >= TLS1_3_VERSION ? SSL_TICKET_RETURN_USE_RENEW : SSL_TICKET_RETURN_USE;
}

}  // namespace

void enable_session_tickets(SSL_CTX* context, std::function<std::time_t()> clock) {
  // OpenSSL refuses to resume a session with a client certificate unless the context has a name.
  constexpr std::array<unsigned char, 7> kContextName{'p', 'a', 'd', 'd', 'o', 'c', 'k'};
  SSL_CTX_set_session_id_context(context, kContextName.data(), kContextName.size());
  SSL_CTX_set_ex_data(context, ticket_keys_index(), new TicketKeys(std::move(clock)));
  SSL_CTX_set_tlsext_ticket_key_evp_cb(context, use_ticket_key);
  SSL_CTX_set_session_ticket_cb(context, limit_new_ticket, judge_ticket, nullptr);
  SSL_CTX_set_timeout(context, kResumptionLifetime.count());
  SSL_CTX_set_num_tickets(context, 1);
  SSL_CTX_clear_options(context, SSL_OP_NO_TICKET);
}

}  // namespace paddock::net
