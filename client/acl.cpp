#include "client/acl.h"

#include <fmt/format.h>

#include "client/connection/openssl_exit.h"
#include "protocol/base/base64.h"
#include "protocol/base/check.h"
#include "protocol/base/hash.h"

namespace paddock::client {

OwnedAcl world_acl(int32_t perms) {
  return {perms, "world", "anyone"};
}

OwnedAcl creator_acl(int32_t perms) {
  return {perms, "auth", ""};
}

OwnedAcl digest_acl(std::string_view user, std::string_view password, int32_t perms) {
  keep_openssl_during_exit();
  const auto hash = hash_with("SHA1", digest_credential(user, password).data);
  PADDOCK_CHECK(hash.has_value(), "OpenSSL does not provide SHA-1");
  return {perms, "digest", fmt::format("{}:{}", user, base64(hash.value_or("")))};
}

Credential digest_credential(std::string_view user, std::string_view password) {
  return {"digest", fmt::format("{}:{}", user, password)};
}

}  // namespace paddock::client
