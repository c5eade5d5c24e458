// Self-signed certificates for etcd's --auto-tls and --peer-auto-tls. The functions use the system's clock
// and OpenSSL's random numbers, and open no files.
#pragma once

#include <string>
#include <vector>

#include "protocol/base/result.h"

namespace paddock::net {

// In PEM format.
struct CertifiedKey {
  std::string certificate;
  std::string key;
};

// `hosts` are names or IP addresses.
Result<CertifiedKey> make_self_signed(const std::vector<std::string>& hosts, int days);

// Whether both can be read, belong together, and are still valid after `days`.
bool is_usable_for(const CertifiedKey& pair, int days);

}  // namespace paddock::net
