// When the certificates of a context end: for the log, before connections fail on a date, and for monitoring.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "server/net/tls/tls_options.h"

namespace paddock::net {

constexpr int kWarnedDays = 30;

struct CertificateEnd {
  std::string setting;  // such as "ssl.keyStore"
  std::string subject;
  int64_t seconds = 0;  // from now on; below 0: it has ended
  std::string issuer{};
  int64_t not_before = 0;                // Unix time
  std::set<std::string> fingerprints{};  // SHA-256, of all certificates with this subject in the store
};

// 0 if it cannot be read.
int64_t unix_time_of(const ASN1_TIME* time);

// The server's own certificate, those of its issuers that it shows, and those that it trusts, unless they are
// the system's. Of several with one subject in a store that which ends last: the others were renewed.
std::vector<CertificateEnd> certificate_ends(SSL_CTX* context, const TlsOptions& options);

// One remark a certificate that ends soon, or has ended, with setting, file, name and date.
std::vector<std::string> remarks_on_ends(SSL_CTX* context, const TlsOptions& options);

}  // namespace paddock::net
