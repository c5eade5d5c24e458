#include "server/net/peers/peer_proof.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <string_view>

#include "protocol/base/text.h"
#include "protocol/certs/java_trust.h"
#include "server/net/peer_text.h"
#include "server/net/tls/subject_name.h"

namespace paddock::net {
namespace {

namespace ip = boost::asio::ip;

bool holds_number(X509* certificate, const ip::address& address) {
  return X509_check_ip_asc(certificate, address.to_string().c_str(), 0) == 1;
}

bool is_go_label(std::string_view label) {
  return !label.empty() && label.front() != '-' &&
         label.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_") == std::string_view::npos;
}

// Both are in lower case.
bool matches_as_go(std::string_view pattern, std::string_view host) {
  if (host.empty() || host == ".") return false;
  if (pattern == host) return true;
  if (host.ends_with('.')) host.remove_suffix(1);
  if (!std::ranges::all_of(split(host, '.'), is_go_label)) return false;
  if (!pattern.starts_with("*.")) return pattern == host;
  const size_t dot = host.find('.');
  return dot != std::string_view::npos && pattern.substr(1) == host.substr(dot);
}

}  // namespace

PeerProof PeerProof::of(Stream& stream) {
  boost::system::error_code gone;
  return {stream.tls()->peer_certificate(), unmapped(stream.socket().remote_endpoint(gone).address())};
}

bool PeerProof::names(const std::string& host) const {
  if (!certificate) return false;
  boost::system::error_code no_number;
  const auto number = ip::make_address(host, no_number);
  if (!no_number) return holds_number(certificate.get(), number);
  return X509_check_host(certificate.get(), host.data(), host.size(), X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS,
                         nullptr) == 1;
}

bool PeerProof::names_as_zookeeper(const std::string& host) const {
  if (!certificate) return false;
  X509* const shown = certificate.get();
  if (certs::has_wildcard_for(shown, host)) return true;
  boost::system::error_code is_name;
  const auto number = ip::make_address(host, is_name);
  if (!is_name) return holds_number(shown, number) || certs::has_address_as_common_name(shown, host);
  return X509_check_host(shown, host.data(), host.size(), X509_CHECK_FLAG_NO_WILDCARDS, nullptr) == 1;
}

bool PeerProof::names_as_go(const std::string& host) const {
  boost::system::error_code is_name;
  ip::make_address(host, is_name);
  if (!certificate || !is_name) return false;
  const std::unique_ptr<GENERAL_NAMES, decltype(&GENERAL_NAMES_free)> all(
      static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(certificate.get(), NID_subject_alt_name, nullptr, nullptr)),
      GENERAL_NAMES_free);
  for (int i = 0; i < sk_GENERAL_NAME_num(all.get()); ++i) {
    const GENERAL_NAME* const name = sk_GENERAL_NAME_value(all.get(), i);
    if (name->type != GEN_DNS) continue;
    const std::string_view pattern(reinterpret_cast<const char*>(ASN1_STRING_get0_data(name->d.dNSName)),
                                   static_cast<size_t>(ASN1_STRING_length(name->d.dNSName)));
    if (matches_as_go(to_lower(pattern), to_lower(host))) return true;
  }
  return false;
}

bool PeerProof::names_address() const {
  return certificate && holds_number(certificate.get(), address);
}

std::string PeerProof::text() const {
  const std::string from = address_text(address);
  if (!certificate) return fmt::format("no certificate (from {})", from);
  return fmt::format("the certificate of {} (from {})", subject_name(certificate.get()), from);
}

}  // namespace paddock::net
