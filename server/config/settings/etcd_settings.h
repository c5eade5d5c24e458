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

// The default of jute.maxbuffer.extrasize. It is `max_buffer`, unless paddock.etcd.maxRequestBytes is set so
// high that its requests would not fit into a packet between servers.
int64_t default_extra_packet_bytes(const config::Config& config, int64_t max_buffer);

// A fault names the setting that is wrong, or the other setting that uses the same port.
Result<EtcdSettings> etcd_settings(const config::Config& config, const AdminSettings& admin);

}  // namespace paddock
