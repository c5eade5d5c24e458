// Keys, certificates and secrets for `paddock init`. The functions use OpenSSL's random numbers, open no
// files, and receive the time in seconds since 1970. All texts are in PEM format.
//
// Keys are P-256 in PKCS #8, which Java also reads. No certificate outlasts its CA.
#pragma once

#include <ctime>
#include <string>
#include <string_view>

#include "protocol/base/result.h"

namespace paddock::client::init {

inline constexpr int kAuthorityDays = 3650;
inline constexpr int kCertificateDays = 365;

struct KeyPair {
  std::string key;
  std::string certificate;
};

// A client's subject is CN=NAME. That of a server also has an organization, so the two are never equal.
struct Subject {
  std::string name;  // a result of client_name() or host_name()
  bool is_server = false;
};

// `purpose` becomes part of its name.
Result<KeyPair> make_authority(std::string_view purpose, std::time_t now);
// With a new key. Fails if the CA is unusable or has expired.
Result<KeyPair> issue_certificate(const KeyPair& authority, const Subject& subject, std::time_t now);
// Whether `pem` has a certificate that expires within so many days, or has expired.
bool expires_within(const std::string& pem, int days, std::time_t now);

// 256 random bits in hexadecimal.
Result<std::string> random_secret();
std::string sha256_base64(std::string_view bytes);

}  // namespace paddock::client::init
