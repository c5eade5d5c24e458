// How a port of this server speaks TLS: what zoo.cfg's ssl.* (clients) or ssl.quorum.* (servers) come to.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "protocol/certs/key_files.h"

namespace paddock::net {

struct TlsOptions {
  enum class PeerCertificate { ignored, taken, demanded };  // ssl.clientAuth none, want, need
  // The stores of the connections that this server opens.
  struct Outgoing {
    certs::KeyFile keys;
    certs::KeyFile trusted;
    std::string key_store;    // the name of its setting
    bool is_required = true;  // false: the port works without them
  };

  std::string prefix = "ssl.";  // of the settings, for faults
  certs::KeyFile keys;
  certs::KeyFile trusted;           // trust_anchors.h says what an empty location means
  bool is_for_peers = false;        // the server also opens connections with these options
  bool needs_trust_store = false;   // without one, no client could use the server at all
  bool trusts_key_entries = false;  // also the certificates of the trust store's keys, as Jetty does
  // The names of their settings, after the prefix.
  std::string key_store = "keyStore";
  std::string trust_store = "trustStore";
  std::optional<Outgoing> outgoing;  // nothing: both directions use `keys` and `trusted`
  PeerCertificate peer_certificate = PeerCertificate::demanded;
  // A client's certificate must name the address that it comes from. No name is ever looked up for an
  // address.
  bool check_client_address = false;
  // "TLSv1.2", "TLSv1.3"; empty: both. Versions before them are not spoken.
  std::vector<std::string> protocols;
  // Certificates that Java takes and OpenSSL does not (protocol/certs/java_trust.h) are refused.
  bool strict = false;
  bool ignores_key_usage = false;    // as etcd does (go_trust.h); `strict` takes precedence
  bool trusts_anyone = false;        // the connection is encrypted, but the peer is not authenticated
  std::vector<std::string> ciphers;  // by their standard names; empty: OpenSSL's choice
  bool reload = true;                // look for changed files every few seconds
  // Clients may resume sessions (session_tickets.h). Ignored if revocation is checked, which needs the chain.
  bool resumption = false;
  // What revokes certificates is asked for, and what cannot be told is refused. OCSP falls back to lists.
  enum class Revocation { ignored, by_crl, by_ocsp };  // neither ssl.crl nor ssl.ocsp; the first; the second
  Revocation revocation = Revocation::ignored;
  bool needs_revocation_source = true;  // false: a certificate that names no source is accepted

  // The same options, with the stores of outgoing connections in `keys` and `trusted`.
  TlsOptions for_outgoing() const {
    TlsOptions options = *this;
    if (!outgoing) return options;
    options.keys = outgoing->keys;
    options.trusted = outgoing->trusted;
    options.key_store = outgoing->key_store;
    options.trust_store = "trustStore";
    if (!is_for_peers) options.peer_certificate = PeerCertificate::ignored;
    options.outgoing.reset();
    return options;
  }
};

}  // namespace paddock::net
