// A datagram for the DNS port. Every response is a valid message that fits, and echoes the id.
#include <stdbool.h>  // without it, ldns defines bool as a macro
// clang-format off
#include <ldns/ldns.h>
// clang-format on

#include "server/discovery/dns/zone.h"
#include "tests/fuzz/fuzz_target.h"

using namespace paddock;

namespace {

catalog::Zone& filled_zone() {
  static catalog::Zone zone("consul", "dc1", 1);
  static bool is_filled = false;
  if (std::exchange(is_filled, true)) return zone;
  catalog::Service service;
  for (int i = 0; i < 60; ++i) {
    catalog::Instance instance;
    instance.record.address = (i % 3 == 0 ? "host" : i % 3 == 1 ? "10.0.0." : "fd00::") + std::to_string(i);
    instance.record.port = 80;
    instance.tag_keys = {std::to_string(i % 3)};
    service.instances.push_back(std::make_shared<const catalog::Instance>(std::move(instance)));
  }
  zone.update({{"web", std::make_shared<const catalog::Service>(std::move(service))}});
  catalog::Service alias;
  for (const char* host :
       {"web.service.consul", "alias.service.consul", "host0.node.consul", "0.web.service.consul"}) {
    catalog::Instance instance;
    instance.record.address = host;
    alias.instances.push_back(std::make_shared<const catalog::Instance>(std::move(instance)));
  }
  zone.update({{"alias", std::make_shared<const catalog::Service>(std::move(alias))}});
  zone.set_servers({{"10.0.0.1", 2888}, {"zk2", 2888}});
  return zone;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view query = fuzz::text_of(data, size);
  const std::string_view response = filled_zone().answer(query, false).bytes;
  if (response.empty()) return 0;
  fuzz::note(catalog::parse_dns_query(query)->refusal == catalog::DnsCode::no_error);
  const size_t limit = catalog::parse_dns_query(query)->edns_size ? catalog::kMaxDnsUdpBytes : 512;
  PADDOCK_CHECK(response.size() <= limit && response.starts_with(query.substr(0, 2)),
                "a response of {} bytes", response.size());
  ldns_pkt* packet = nullptr;
  const ldns_status status =
      ldns_wire2pkt(&packet, reinterpret_cast<const uint8_t*>(response.data()), response.size());
  PADDOCK_CHECK(status == LDNS_STATUS_OK, "the response is malformed: {}", ldns_get_errorstr_by_id(status));
  ldns_pkt_free(packet);
  return 0;
}
