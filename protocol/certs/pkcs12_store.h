// PKCS12 stores, of every age: what OpenSSL 1.1 and Java before 16 write is encrypted by RC2, which OpenSSL 3
// has put away among its old algorithms. They are taken out for such a store alone, and nothing else comes to
// use them.
#pragma once

#include <string>
#include <vector>

#include "protocol/base/result.h"
#include "protocol/certs/openssl_handles.h"

namespace paddock::certs {

// All keys and certificates of a store, in the file's order.
struct Pkcs12Entries {
  struct Certificate {
    CertificatePtr certificate;
    bool is_trusted = false;      // it has the attribute with which Java marks a trusted entry
    bool belongs_to_key = false;  // it has a localKeyID
  };
  std::vector<Result<KeyPtr>> keys;  // a key may have a password of its own
  std::vector<Certificate> certificates;
};

// As in Java, a store needs no MAC. A fault says what is wrong with the bytes, and how to convert them if
// their encryption is unavailable.
Result<Pkcs12Entries> read_pkcs12_entries(const std::string& bytes, const std::string& password);

// Opens an EncryptedPrivateKeyInfo, from a PKCS12 store or a PEM file, with old algorithms too.
Result<KeyPtr> decrypt_private_key(const X509_SIG* encrypted, const std::string& password);

}  // namespace paddock::certs
