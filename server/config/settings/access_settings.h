// Who may come in, as zoo.cfg, -D options and a JAAS file say it.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "protocol/base/result.h"
#include "server/config/config.h"
#include "server/config/session_secrets.h"
#include "server/zookeeper/api/options.h"
#include "server/zookeeper/api/session_passwords.h"

namespace paddock {

// Whether authProvider.N names ZooKeeper's provider for SASL, without which ACLs know no such scheme.
bool has_sasl_provider(const config::Config& config);

// A fault names the setting, or the file and line. `tls`: there is a port for it, and so the scheme x509.
// `ignored`: what a login says that means nothing here.
Result<zookeeper::AccessOptions> access_options(const config::Config& config, bool tls,
                                                std::vector<std::string>& ignored);

// Those of sessionSecretFile; none without that key.
Result<config::SessionSecrets> session_secrets(const config::Config& config);
// ZooKeeper's if there are no secrets.
std::shared_ptr<const zookeeper::SessionPasswords> session_passwords(const config::SessionSecrets& secrets);

}  // namespace paddock
