// Replaces dns_server.cpp in a build without ldns, whose settings reject a DNS port.
#ifdef PADDOCK_WITHOUT_DNS
#include "server/discovery/port/dns_server.h"

namespace paddock::discovery {

struct DnsServer::Impl {};

DnsServer::DnsServer(const DiscoveryOptions& /*options*/) {}
DnsServer::~DnsServer() = default;

Status DnsServer::listen() {
  return make_fault("this paddockd was built without ldns");
}

void DnsServer::start() {}
void DnsServer::update(std::vector<catalog::ServiceChange> /*changes*/) {}
void DnsServer::set_servers(std::vector<catalog::ServerAddress> /*servers*/) {}
void DnsServer::set_current_at(Instant /*time*/) {}

uint64_t DnsServer::queries() const {
  return 0;
}

uint64_t DnsServer::truncated_responses() const {
  return 0;
}

}  // namespace paddock::discovery
#endif
