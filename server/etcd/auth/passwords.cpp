#include "server/etcd/auth/passwords.h"

#include <crypt.h>
#include <openssl/crypto.h>

#include <array>
#include <memory>

namespace paddock::etcd {
namespace {

constexpr std::string_view kBcryptPrefix = "$2b$";

std::string run_bcrypt(std::string_view password, const char* setting) {
  const std::string phrase(password.substr(0, kMaxPasswordBytes));
  if (phrase.find('\0') != std::string::npos) return {};
  const auto scratch = std::make_unique<crypt_data>();
  const char* const hash = ::crypt_rn(phrase.c_str(), setting, scratch.get(), sizeof(crypt_data));
  return hash == nullptr ? "" : hash;
}

}  // namespace

std::string hash_password(std::string_view password, int cost) {
  std::array<char, CRYPT_GENSALT_OUTPUT_SIZE> setting{};
  // NOLINTNEXTLINE(bugprone-suspicious-stringview-data-usage): the view is of a whole literal
  if (::crypt_gensalt_rn(kBcryptPrefix.data(), static_cast<unsigned long>(cost), nullptr, 0, setting.data(),
                         CRYPT_GENSALT_OUTPUT_SIZE) == nullptr) {
    return {};
  }
  return run_bcrypt(password, setting.data());
}

bool matches_password(std::string_view hash, std::string_view password) {
  if (!hash.starts_with("$2a$") && !hash.starts_with("$2y$") && !hash.starts_with(kBcryptPrefix))
    return false;
  // Go labels its hashes "$2a$" but computes what libxcrypt calls "$2b$". They differ for some bytes above
  // 127.
  const std::string expected = std::string(kBcryptPrefix).append(hash.substr(kBcryptPrefix.size()));
  const std::string actual = run_bcrypt(password, expected.c_str());
  return actual.size() == expected.size() &&
         CRYPTO_memcmp(actual.data(), expected.data(), actual.size()) == 0;
}

}  // namespace paddock::etcd
