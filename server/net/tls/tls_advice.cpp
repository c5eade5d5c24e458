#include "server/net/tls/tls_advice.h"

#include <fmt/format.h>

#include <string_view>

namespace paddock::net {
namespace {

struct Advice {
  std::string_view part;  // of the reason
  std::string_view settings;
};

// The first that fits. An alert is what the peer says; the rest was found here.
constexpr Advice kAdvice[] = {
    {"alert certificate revoked", "the file revoked-certificates there"},
    {"certificate verify failed", "ssl.quorum.trustStore here and ssl.quorum.keyStore there"},
    {"did not return a certificate", "ssl.quorum.keyStore there and ssl.quorum.clientAuth here"},
    {"unsupported protocol", "ssl.quorum.enabledProtocols on both servers"},
    {"protocol version", "ssl.quorum.enabledProtocols on both servers"},
    {"no shared cipher", "ssl.quorum.ciphersuites on both servers"},
    {"alert handshake failure", "ssl.quorum.ciphersuites and ssl.quorum.enabledProtocols on both servers"},
    {"alert", "ssl.quorum.keyStore here and ssl.quorum.trustStore there"},
    {"wrong version number", "sslQuorum on both servers"},
    {"closed", "sslQuorum on both servers"},
};

}  // namespace

std::string with_advice(const std::string& reason) {
  for (const auto& [part, settings] : kAdvice) {
    if (reason.find(part) != std::string::npos) return fmt::format("{}; see {}", reason, settings);
  }
  return reason;
}

}  // namespace paddock::net
