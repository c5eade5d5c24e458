// The settings paddock.etcd.* as the options of the etcd service and of its port.
#pragma once

#include <optional>

#include "protocol/base/result.h"
#include "server/config/config.h"
#include "server/config/settings/admin_settings.h"
#include "server/etcd/options.h"
#include "server/grpc/server_options.h"

namespace paddock {

struct EtcdSettings {
  etcd::ServiceOptions service;             // applies without a port too, because any server may lead
  std::optional<grpc::ServerOptions> port;  // if paddock.etcd.port is set
};

// A fault names the setting that is wrong, or the other setting that uses the same port.
Result<EtcdSettings> etcd_settings(const config::Config& config, const AdminSettings& admin);

}  // namespace paddock
