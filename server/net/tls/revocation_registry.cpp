#include "server/net/tls/revocation_registry.h"

#include <openssl/ssl.h>
#include <openssl/x509.h>
#include <sys/socket.h>

#include <ctime>
#include <limits>
#include <mutex>
#include <unordered_set>
#include <utility>

#include "protocol/base/check.h"
#include "server/net/tls/subject_name.h"

namespace paddock::net {
namespace {

// The peer of a connection. Its SSL object owns it.
struct CertifiedPeer {
  std::string subject;
  int64_t not_before = 0;
  int socket = -1;
  bool is_refused = false;  // in its handshake
};

struct RevocationRegistry {
  std::mutex mutex;
  RevocationList list;
  RevocationStatus status;
  std::unordered_set<const CertifiedPeer*> connected;
};

// Never freed, because connections may end during the exit of the process.
RevocationRegistry& revocation_registry() {
  static auto* const registry = new RevocationRegistry();
  return *registry;
}

void free_certified_peer(void* /*connection*/, void* data, CRYPTO_EX_DATA* /*all*/, int /*index*/,
                         long /*number*/, void* /*argument*/) {
  const auto* const peer = static_cast<const CertifiedPeer*>(data);
  if (peer == nullptr) return;
  RevocationRegistry& registry = revocation_registry();
  const std::lock_guard lock(registry.mutex);
  registry.connected.erase(peer);
  delete peer;
}

int certified_peer_index() {
  static const int index = SSL_get_ex_new_index(0, nullptr, nullptr, nullptr, free_certified_peer);
  return index;
}

CertifiedPeer* certified_peer_of(const SSL* connection) {
  return static_cast<CertifiedPeer*>(SSL_get_ex_data(connection, certified_peer_index()));
}

// A certificate whose date cannot be read counts as the oldest.
CertifiedPeer describe_peer(const X509* certificate) {
  std::tm begin{};
  const bool is_known = ASN1_TIME_to_tm(X509_get0_notBefore(certificate), &begin) == 1;
  return {subject_name(certificate), is_known ? ::timegm(&begin) : std::numeric_limits<int64_t>::min()};
}

CertifiedPeer& attach_peer(SSL* connection, const X509* certificate) {
  if (CertifiedPeer* const known = certified_peer_of(connection)) return *known;
  auto* const peer = new CertifiedPeer(describe_peer(certificate));
  const int done = SSL_set_ex_data(connection, certified_peer_index(), peer);
  PADDOCK_CHECK(done == 1, "OpenSSL has no memory for the peer of a connection");
  return *peer;
}

// Requires: the mutex is held.
bool admit_peer(RevocationRegistry& registry, CertifiedPeer& peer) {
  peer.is_refused = registry.list.revokes(peer.subject, peer.not_before);
  if (peer.is_refused) ++registry.status.refused_handshakes;
  return !peer.is_refused;
}

}  // namespace

size_t set_revocation_list(RevocationList list) {
  std::string checksum = list.checksum();
  RevocationRegistry& registry = revocation_registry();
  const std::lock_guard lock(registry.mutex);
  const size_t closed = std::erase_if(registry.connected, [&list](const CertifiedPeer* peer) {
    if (!list.revokes(peer->subject, peer->not_before)) return false;
    ::shutdown(peer->socket, SHUT_RDWR);
    return true;
  });
  RevocationStatus& status = registry.status;
  status.checksum = std::move(checksum);
  status.subjects = list.size();
  status.latest = list.latest();
  status.problem.clear();
  status.closed_connections += static_cast<int64_t>(closed);
  registry.list = std::move(list);
  return closed;
}

void set_revocation_problem(std::string problem) {
  RevocationRegistry& registry = revocation_registry();
  const std::lock_guard lock(registry.mutex);
  registry.status.problem = std::move(problem);
}

RevocationStatus revocation_status() {
  RevocationRegistry& registry = revocation_registry();
  const std::lock_guard lock(registry.mutex);
  return registry.status;
}

bool is_revoked(const X509* certificate) {
  if (certificate == nullptr) return false;
  const CertifiedPeer peer = describe_peer(certificate);
  RevocationRegistry& registry = revocation_registry();
  const std::lock_guard lock(registry.mutex);
  return registry.list.revokes(peer.subject, peer.not_before);
}

bool verify_not_revoked(X509_STORE_CTX* verification) {
  auto* const connection =
      static_cast<SSL*>(X509_STORE_CTX_get_ex_data(verification, SSL_get_ex_data_X509_STORE_CTX_idx()));
  CertifiedPeer& peer = attach_peer(connection, X509_STORE_CTX_get0_cert(verification));
  RevocationRegistry& registry = revocation_registry();
  const std::lock_guard lock(registry.mutex);
  if (admit_peer(registry, peer)) return true;
  X509_STORE_CTX_set_error(verification, X509_V_ERR_CERT_REVOKED);
  return false;
}

bool register_connection(SSL* connection, int socket) {
  const X509* const certificate = SSL_get0_peer_certificate(connection);
  if (certificate == nullptr) return true;
  CertifiedPeer& peer = attach_peer(connection, certificate);
  RevocationRegistry& registry = revocation_registry();
  const std::lock_guard lock(registry.mutex);
  if (!admit_peer(registry, peer)) return false;
  peer.socket = socket;
  registry.connected.insert(&peer);
  return true;
}

std::string revoked_subject_of(const SSL* connection) {
  const CertifiedPeer* const peer = certified_peer_of(connection);
  return peer != nullptr && peer->is_refused ? peer->subject : "";
}

}  // namespace paddock::net
