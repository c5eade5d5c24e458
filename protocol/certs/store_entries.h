// The whole contents of a key store or a trust store, for callers that choose among the entries. This is the
// part of key_files.h that is not installed, and its faults are the same.
#pragma once

#include <string>
#include <vector>

#include "protocol/certs/key_files.h"

namespace paddock::certs {

// The usable keys in the store's order, at least one. A key that is damaged, has another password or has no
// certificate is left out. A PEM file has one key.
Result<std::vector<KeyAndChain>> read_keys(const std::string& bytes, const std::string& password);
Result<std::vector<KeyAndChain>> load_keys(const KeyFile& file, const std::string& setting);

struct TrustStore {
  Certificates trusted;   // Java's trusted entries, or all certificates of a PEM file
  Certificates unmarked;  // the other certificates of a PKCS12 store, such as the chains of its keys
  Certificates of_keys;   // the certificate of each key entry, without its issuers
};

Result<TrustStore> read_trust_store(const std::string& bytes, const std::string& password);
Result<TrustStore> load_trust_store(const KeyFile& file, const std::string& setting);

}  // namespace paddock::certs
