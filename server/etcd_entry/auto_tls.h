// --auto-tls and --peer-auto-tls. `group` is "" for the client port and "peer-" for the peer port. Pure.
#pragma once

#include <string>

#include "protocol/base/result.h"
#include "server/etcd_entry/flags.h"
#include "server/etcd_entry/translate.h"

namespace paddock::etcd_entry {

// As in etcd, certificate files take precedence.
bool generates_certificate(const Flags& flags, const std::string& group);

// Fails if other flags require peers to authenticate. etcd ignores those flags.
Result<AutoCertificate> auto_certificate(const Flags& flags, const std::string& group);

}  // namespace paddock::etcd_entry
