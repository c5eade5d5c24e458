// Zone: answers DNS queries about the healthy instances of the catalog, under Consul's names:
//
//   [TAG.]NAME.service[.DC].DOMAIN     A, AAAA, SRV
//   _NAME._tcp[.service][.DC].DOMAIN   the same; _TAG instead of _tcp selects a tag
//   consul.service[.DC].DOMAIN         the voting servers that are not dead, unless a service has that name
//   HEX.addr[.DC].DOMAIN               the target of an SRV record
//   NODE.node[.DC].DOMAIN              an agent's node, or the address of an instance
//
// It is authoritative only, so it follows a host name only while that is in the zone. The records of a
// service are encoded at the first query after a change, so a query takes time in proportion to its response
// and not to the service.
//
// Owner: the DNS port. One thread. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <random>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "server/discovery/dns/dns_message.h"
#include "server/discovery/service.h"
#include "server/discovery/updates.h"

namespace paddock::catalog {

class Zone {
 public:
  // BIND rejects a response with more records of one type (max-records-per-type), so a resolver gets a
  // subset.
  static constexpr size_t kMaxResolverRecords = 100;

  // Requires: both are in lower case, `datacenter` is a label, and `domain` is a name of at most 128 bytes.
  Zone(const std::string& domain, std::string datacenter, uint32_t seed);

  // Until the first call, queries fail with SERVFAIL: NXDOMAIN would claim that no instance exists.
  void update(const std::vector<ServiceChange>& changes);
  void set_servers(const std::vector<ServerAddress>& servers);
  // While the instances are too old to be served, queries fail with SERVFAIL.
  void set_expired(bool is_expired) { is_expired_ = is_expired; }

  struct Answer {
    std::string_view bytes;  // valid until the next call; empty: send nothing
    bool is_truncated = false;
  };
  Answer answer(std::string_view query, bool is_tcp);

 private:
  // The data of an SRV or NS record, which ends with the name of a host.
  struct Target {
    std::string data;
    size_t name_offset = 0;
    std::string ip;  // for the additional section; empty if the instance has a host name
  };
  // Without duplicates. Queries shuffle the lists in place.
  struct Records {
    std::vector<std::string> ipv4;
    std::vector<std::string> ipv6;
    std::vector<std::string> host_names;
    std::vector<Target> targets;
    uint64_t alias_chosen_in = 0;  // the last response for which host_names[0] was chosen
  };
  struct Entry {
    ServicePtr service;
    std::map<std::string, Records> by_tag;  // "": all instances
  };
  // What a name stands for. Without records, `code` says whether the name exists.
  struct Found {
    DnsCode code = DnsCode::no_error;
    Records* records = nullptr;  // valid during this response; an address only until the next find()
  };
  using Labels = std::span<const std::string>;
  using Section = DnsResponse::Section;
  // A host, and the data of its target record before the name. Without that it gets no such record.
  using Hosts = std::vector<std::pair<std::string_view, std::optional<std::string>>>;

  DnsCode resolve(const DnsQuery& query);
  DnsCode resolve_apex(DnsType type);
  DnsCode negative(DnsCode code);

  Found find(Labels labels);
  Found find_service(Labels labels);
  Found find_node(const std::string& host);
  // Null if no agent has this node name.
  Records* find_agent(const std::string& name);
  Found find_address(std::string ip);
  // Null if no healthy instance matches.
  Records* records_of(const std::string& name, const std::string& tag);
  Records encode(Hosts hosts) const;

  // Adds the addresses of `type`, after the CNAME records that lead to them. Returns false if the name is no
  // alias and has no such address.
  bool add_addresses(Section section, std::string_view owner, Records& records, DnsType type);
  void add_shuffled(Section section, std::string_view owner, std::vector<std::string>& records, DnsType type);
  void add_targets(Records& records, DnsType type);

  const std::string datacenter_;
  std::vector<std::string> domain_labels_;
  std::string apex_;         // in wire format, as the next two
  std::string addr_suffix_;  // addr.DC.DOMAIN
  std::string soa_;
  bool is_loaded_ = false;
  bool is_expired_ = false;
  std::unordered_map<std::string, Entry> services_;
  Entry agents_;  // kNodesService, with records by node name instead of by tag
  size_t cached_records_ = 0;
  Records name_servers_;
  Records servers_;  // as a service
  // The nodes that have host names. The first query after a change collects them.
  std::optional<std::map<std::string, Records>> named_nodes_;
  Records address_;               // of the last find_address()
  bool is_for_resolver_ = false;  // of the current response
  std::minstd_rand random_;
  uint64_t responses_ = 0;
  DnsResponse response_;
};

}  // namespace paddock::catalog
