// Computes the checksums by which servers compare their settings (protocol/reports/shared_settings.h). Pure.
#pragma once

#include <string>
#include <vector>

#include "protocol/reports/shared_settings.h"
#include "server/config/settings/settings.h"
#include "server/net/tls/certificate_ends.h"

namespace paddock {

// Requires: OpenSSL knows the digest algorithm.
reports::SuperPasswordChecksums super_password_checksums(const znode::Options& options,
                                                         const std::vector<std::string>& session_secrets);

// `settings` and `certificates` are those in force, which may differ from the files.
reports::SharedSettings shared_settings(const Settings& settings,
                                        const std::vector<net::CertificateEnd>& certificates);

}  // namespace paddock
