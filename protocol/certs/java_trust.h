// Whom Java trusts and OpenSSL does not. ZooKeeper's operators have certificates that work, some of them only
// because Java looks at them in its own way:
//
//   a certificate that is itself in the trust store is believed, whatever it says of time and use
//   an authority in the trust store may be of any time and have any signature, and what it says of names,
//   policies and the length of chains binds nobody: its key counts, and that it may sign certificates
//   a certificate whose subject is its issuer's is not taken for a self-signed one
//   SHA-1 and RSA keys from 1024 bits on will do
//   anyExtendedKeyUsage allows both sides of a connection
//
// Everything else that makes OpenSSL refuse a chain is refused. So is, other than by Java, an authority that
// the peer has shown, that demands policies, and that stands below one which only Java believes.
#pragma once

#include <string>

#include "protocol/certs/openssl_handles.h"

namespace paddock::certs {

// Own keys and certificates may be as weak as Java lets them be. To be called before they are put into the
// context.
void allow_keys_as_java(SSL_CTX* context);

// Judges a peer so, on either side of a connection. Call it from SSL_CTX_set_cert_verify_callback()'s
// callback. Requires: the trusted certificates are in the context, not only places to look for them.
bool verify_as_java(X509_STORE_CTX* context);

// Also refuses what OpenSSL accepts and Java does not: a client's key that may not sign, a trusted issuer for
// which may_issue_in_java() is false, an unusual curve, and a chain without the policy that it demands. A
// certificate that is itself trusted is exempt. This takes the verification callback of the context's store.
void refuse_as_java(SSL_CTX* context);

// Whether Java accepts this certificate of a trust store as the issuer of others.
bool may_issue_in_java(X509* certificate);

// The most specific common name of the subject, in UTF-8; empty if there is none.
std::string last_common_name(const X509* certificate);

// Whether that common name is this IP address, and no subjectAltName has a host name or an address.
// ZooKeeper accepts such a certificate for the address; OpenSSL and Go do not.
bool has_address_as_common_name(const X509* certificate, const std::string& address);

// Whether the certificate has a wildcard that covers `host`, a name or an IP address, as in ZooKeeper's
// ZKHostnameVerifier: the first "*" of a name stands for any characters but a dot, in any label. The common
// name counts only if no subjectAltName has a host name or an address, and it alone can cover an address.
bool has_wildcard_for(const X509* certificate, const std::string& host);

// Why OpenSSL alone would not have trusted the peer of this connection; empty: it would, or nobody did.
std::string indulgence_of(const SSL* connection);

}  // namespace paddock::certs
