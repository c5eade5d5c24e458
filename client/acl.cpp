#include "client/acl.h"

#include <fmt/format.h>
#include <openssl/evp.h>
#include <openssl/sha.h>

#include <array>

#include "client/connection/openssl_exit.h"
#include "protocol/base/check.h"

namespace paddock::client {

OwnedAcl world_acl(int32_t perms) {
  return {perms, "world", "anyone"};
}

OwnedAcl creator_acl(int32_t perms) {
  return {perms, "auth", ""};
}

OwnedAcl digest_acl(std::string_view user, std::string_view password, int32_t perms) {
  keep_openssl_during_exit();
  const std::string secret = digest_credential(user, password).data;
  std::array<unsigned char, SHA_DIGEST_LENGTH> hash{};
  const int hashed = EVP_Digest(secret.data(), secret.size(), hash.data(), nullptr, EVP_sha1(), nullptr);
  PADDOCK_CHECK(hashed == 1, "OpenSSL does not provide SHA-1");
  std::array<unsigned char, (SHA_DIGEST_LENGTH + 2) / 3 * 4 + 1> base64{};
  const int length = EVP_EncodeBlock(base64.data(), hash.data(), SHA_DIGEST_LENGTH);
  return {perms, "digest", fmt::format("{}:{}", user, std::string(base64.begin(), base64.begin() + length))};
}

Credential digest_credential(std::string_view user, std::string_view password) {
  return {"digest", fmt::format("{}:{}", user, password)};
}

}  // namespace paddock::client
