// Identities: how a connection comes by them, and how whoAmI names them.
#include <algorithm>

#include "protocol/base/base64.h"
#include "protocol/base/hash.h"
#include "znode/acls/acl.h"
#include "znode/acls/acl_scheme.h"

namespace paddock::znode {
namespace {

std::string_view user_of(std::string_view credential) {
  return credential.substr(0, credential.find(':'));
}

// "user:base64(hash of the whole text)". Nothing if OpenSSL does not know the algorithm.
std::optional<std::string> digest_id(std::string_view user_and_password, const std::string& algorithm) {
  const auto hash = hash_with(algorithm.c_str(), user_and_password);
  if (!hash) return std::nullopt;
  return std::string(user_of(user_and_password)) + ":" + base64(*hash);
}

void add_if_new(const Identities& present, Identity identity, Identities& added) {
  if (!present.contains(identity.scheme, identity.id)) added.push_back(std::move(identity));
}

}  // namespace

Identity ip_identity(std::string_view address) {
  return Identity{"ip", std::string(address)};
}

Identities certificate_identities(std::string_view subject, const Options& options) {
  Identities proved = {Identity{"x509", std::string(subject)}};
  if (!options.x509_super_user.empty() && subject == options.x509_super_user) {
    proved.push_back(Identity{"super", std::string(subject)});
  }
  return proved;
}

std::optional<Identities> authenticate(const client::AuthPacket& packet, const Identities& present,
                                       const Options& options) {
  Identities added;
  switch (scheme_of(packet.scheme.view(), options)) {
    case AclScheme::none:
      return std::nullopt;
    case AclScheme::ip:
      return added;          // what it would add, every connection has from its start
    case AclScheme::x509:  // what the handshake has proved is there already
      if (!has_scheme(present, "x509")) return std::nullopt;
      return added;
    case AclScheme::sasl:  // it has an exchange of its own
      return std::nullopt;
    case AclScheme::digest:
      break;
  }
  if (packet.auth.is_null()) return std::nullopt;
  const std::optional<std::string> id = digest_id(packet.auth.view(), options.digest_algorithm);
  if (!id) return std::nullopt;
  if (*id == options.super_digest) add_if_new(present, Identity{"super", ""}, added);
  add_if_new(present, Identity{"digest", *id}, added);
  return added;
}

bool is_wrong_super_user(const Identities& proved, const Options& options) {
  return !options.super_digest.empty() &&
         std::any_of(proved.begin(), proved.end(), [&](const Identity& identity) {
           return identity.scheme == "digest" && identity.id != options.super_digest &&
                  user_of(identity.id) == user_of(options.super_digest);
         });
}

std::string_view display_user(const Identity& identity) {
  const std::string_view id = identity.id;
  if (identity.scheme == "digest") return user_of(id);
  if (identity.scheme == "ip" || identity.scheme == "x509" || identity.scheme == "sasl") return id;
  return "";
}

}  // namespace paddock::znode
