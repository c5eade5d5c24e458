// The SASL login that a section of a JAAS file specifies, as ZooKeeper's Java client reads it. Pure.
//
//   Client { org.apache.zookeeper.server.auth.DigestLoginModule required username="u" password="p"; };
//   Client { com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true keyTab="f" principal="p";
//   };
#pragma once

#include <string>
#include <vector>

#include "protocol/config/jaas.h"

namespace paddock::client::cli {

struct JaasLogin {
  bool kerberos = false;
  // DIGEST-MD5
  std::string user;
  std::string password;
  // Kerberos: a principal with its keytab, or else a ticket cache. An empty cache name means the default one.
  std::string principal;
  std::string keytab;
  std::string ticket_cache;
};

// Uses the first module of the section that has credentials. A fault says what is missing and shows no
// secret.
Result<JaasLogin> jaas_login(const std::vector<config::LoginModule>& section);

}  // namespace paddock::client::cli
