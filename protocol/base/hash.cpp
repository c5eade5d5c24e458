#include "protocol/base/hash.h"

#include <openssl/err.h>
#include <openssl/evp.h>

#include <array>

#include "protocol/base/check.h"

namespace paddock {

std::optional<std::string> hash_with(const char* algorithm, std::string_view bytes) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> hash{};
  size_t size = 0;
  if (EVP_Q_digest(nullptr, algorithm, nullptr, bytes.data(), bytes.size(), hash.data(), &size) == 1)
    return std::string(hash.begin(), hash.begin() + size);
  ERR_clear_error();  // the thread's next TLS call would take the error for its own
  return std::nullopt;
}

std::string sha256(std::string_view bytes) {
  const auto hash = hash_with("SHA256", bytes);
  PADDOCK_CHECK(hash.has_value(), "OpenSSL has no SHA-256");
  return hash.value_or("");
}

Sha256::Sha256() : context_(EVP_MD_CTX_new(), EVP_MD_CTX_free) {
  PADDOCK_CHECK(context_ && EVP_DigestInit_ex(context_.get(), EVP_sha256(), nullptr) == 1,
                "OpenSSL has no SHA-256");
}

void Sha256::add(std::string_view bytes) {
  const int added = EVP_DigestUpdate(context_.get(), bytes.data(), bytes.size());
  PADDOCK_CHECK(added == 1, "OpenSSL's SHA-256 failed");
}

std::string Sha256::finish() {
  std::array<unsigned char, 32> hash{};
  // Without an algorithm, the context keeps the one that it has fetched.
  const bool is_done = EVP_DigestFinal_ex(context_.get(), hash.data(), nullptr) == 1 &&
                       EVP_DigestInit_ex(context_.get(), nullptr, nullptr) == 1;
  PADDOCK_CHECK(is_done, "OpenSSL's SHA-256 failed");
  return {hash.begin(), hash.end()};
}

}  // namespace paddock
