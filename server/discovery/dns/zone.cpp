#include "server/discovery/dns/zone.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "protocol/base/hex.h"
#include "protocol/base/text.h"

namespace paddock::catalog {
namespace {

// Clients choose which tags are encoded, and an instance may have thousands.
constexpr size_t kMaxCachedRecords = 500'000;
constexpr size_t kMaxPointerOffset = 0x3fff;
constexpr size_t kMaxAliases = 8;  // in one chain of CNAME records

std::string big_endian(uint32_t value, size_t bytes) {
  std::string text;
  while (bytes-- > 0) text += static_cast<char>((value >> (8 * bytes)) & 0xff);
  return text;
}

// The priority, the weight and the port.
std::string srv_prefix(uint16_t port) {
  return big_endian(1, 2) + big_endian(1, 2) + big_endian(port, 2);
}

std::string hex_label(std::string_view ip) {
  return static_cast<char>(2 * ip.size()) + to_hex(ip);
}

// Empty if `label` is not an address in hexadecimal.
std::string ip_of_hex_label(std::string_view label) {
  return label.size() == 8 || label.size() == 32 ? from_hex(label).value_or("") : "";
}

DnsType address_type(std::string_view ip) {
  return ip.size() == 4 ? DnsType::a : DnsType::aaaa;
}

bool is_kind_label(std::string_view label) {
  return label == "service" || label == "addr" || label == "node";
}

// _NAME._tcp or _NAME._TAG (RFC 2782).
bool is_srv_name(std::span<const std::string> labels) {
  return labels.size() == 2 && labels[0].starts_with('_') && labels[1].starts_with('_');
}

std::string dotted(std::span<const std::string> labels) {
  return fmt::format("{}", fmt::join(labels, "."));
}

void sort_unique(std::vector<std::string>& values) {
  std::sort(values.begin(), values.end());
  values.erase(std::unique(values.begin(), values.end()), values.end());
}

// One step of a Fisher-Yates shuffle, so that only the records that are sent cost time.
template <class Record>
const Record& pick_next(std::vector<Record>& records, size_t position, std::minstd_rand& random) {
  const size_t other = position + random() % (records.size() - position);
  if (other != position) std::swap(records[position], records[other]);
  return records[position];
}

}  // namespace

Zone::Zone(const std::string& domain, std::string datacenter, uint32_t seed)
    : datacenter_(std::move(datacenter)),
      apex_(encode_dns_name(domain).value()),
      addr_suffix_(encode_dns_name(fmt::format("addr.{}.{}", datacenter_, domain)).value()),
      random_(seed) {
  for (const std::string_view label : split(domain, '.')) domain_labels_.emplace_back(label);
  // The serial, refresh, retry and expiry mean nothing without zone transfers. The last number is the time
  // for which resolvers may cache a negative response.
  soa_ = encode_dns_name("ns." + domain).value() + encode_dns_name("hostmaster." + domain).value();
  for (const uint32_t number : {1, 3600, 600, 86400, 0}) soa_ += big_endian(number, 4);
}

void Zone::update(const std::vector<ServiceChange>& changes) {
  is_loaded_ = true;
  named_nodes_.reset();
  for (const ServiceChange& change : changes) {
    if (change.key == kNodesService) {
      agents_ = {change.service, {}};
    } else if (change.service) {
      services_[change.key] = {change.service, {}};
    } else {
      services_.erase(change.key);
    }
  }
}

void Zone::set_servers(const std::vector<ServerAddress>& servers) {
  Hosts names;
  Hosts instances;
  for (const ServerAddress& server : servers) {
    if (server.is_dead) continue;
    names.emplace_back(server.host, "");
    instances.emplace_back(server.host, srv_prefix(static_cast<uint16_t>(server.port)));
  }
  name_servers_ = encode(std::move(names));
  servers_ = encode(std::move(instances));
}

Zone::Answer Zone::answer(std::string_view bytes, bool is_tcp) {
  const std::optional<DnsQuery> query = parse_dns_query(bytes);
  if (!query) return {};
  // Between responses, because one response may use the records of several services.
  if (cached_records_ > kMaxCachedRecords) {
    for (auto& service : services_) service.second.by_tag.clear();
    cached_records_ = 0;
  }
  ++responses_;
  is_for_resolver_ = query->is_from_resolver;
  response_.begin(*query, is_tcp);
  const DnsCode code = query->refusal != DnsCode::no_error ? query->refusal : resolve(*query);
  return {response_.finish(code), response_.is_truncated()};
}

DnsCode Zone::resolve(const DnsQuery& query) {
  if (!is_loaded_ || is_expired_) return DnsCode::server_failure;
  if (query.labels == domain_labels_) return resolve_apex(query.type);
  const Found found = find(query.labels);
  if (found.code == DnsCode::server_failure) return found.code;
  if (found.records == nullptr) return negative(found.code);

  const DnsType type = query.type;
  if (type == DnsType::srv && !found.records->targets.empty()) {
    add_targets(*found.records, type);
    return DnsCode::no_error;
  }
  const bool wants_host =
      type == DnsType::a || type == DnsType::aaaa || type == DnsType::cname || type == DnsType::any;
  if (wants_host && add_addresses(Section::answer, DnsResponse::question_name(), *found.records, type))
    return DnsCode::no_error;
  return negative(DnsCode::no_error);
}

DnsCode Zone::resolve_apex(DnsType type) {
  if (type == DnsType::soa || type == DnsType::any) {
    response_.add(Section::answer, DnsResponse::question_name(), DnsType::soa, soa_);
  } else if (type == DnsType::ns && !name_servers_.targets.empty()) {
    add_targets(name_servers_, DnsType::ns);
  } else {
    return negative(DnsCode::no_error);
  }
  return DnsCode::no_error;
}

DnsCode Zone::negative(DnsCode code) {
  response_.add(Section::authority, apex_, DnsType::soa, soa_);
  return code;
}

// A name that has names below it gets NOERROR. NXDOMAIN would deny those too (RFC 8020).
Zone::Found Zone::find(Labels labels) {
  const auto drop_last = [&](size_t count) { labels = labels.first(labels.size() - count); };
  const bool is_in_zone = labels.size() >= domain_labels_.size() &&
                          std::equal(domain_labels_.rbegin(), domain_labels_.rend(), labels.rbegin());
  if (!is_in_zone) return {DnsCode::server_failure};
  drop_last(domain_labels_.size());
  if (labels.empty()) return {};

  if (labels.back() == datacenter_) {
    drop_last(1);
    if (labels.empty()) return {};
  } else if (!is_kind_label(labels.back()) && labels.size() >= 2 &&
             (is_kind_label(labels[labels.size() - 2]) || is_srv_name(labels.first(labels.size() - 1)))) {
    return {DnsCode::server_failure};  // another datacenter
  }
  const std::string& kind = labels.back();
  if (labels.size() == 1 && kind.starts_with('_')) return {};
  if (is_srv_name(labels)) return find_service(labels);
  drop_last(1);
  if (!is_kind_label(kind)) return {DnsCode::name_error};
  if (labels.empty()) return {};
  if (kind == "service") return find_service(labels);
  return kind == "addr" ? find_address(ip_of_hex_label(dotted(labels))) : find_node(dotted(labels));
}

Zone::Found Zone::find_service(Labels labels) {
  Records* records = nullptr;
  if (is_srv_name(labels))
    records = records_of(labels[0].substr(1), labels[1] == "_tcp" ? "" : labels[1].substr(1));
  if (records == nullptr) records = records_of(labels.back(), dotted(labels.first(labels.size() - 1)));
  const bool has_names_below = labels.size() == 1 && labels[0].starts_with('_');
  return {records != nullptr || has_names_below ? DnsCode::no_error : DnsCode::name_error, records};
}

Zone::Records* Zone::find_agent(const std::string& name) {
  if (!agents_.service) return nullptr;
  const std::vector<InstancePtr>& nodes = agents_.service->instances;
  const auto node = std::partition_point(nodes.begin(), nodes.end(),
                                         [&](const InstancePtr& one) { return one->id < name; });
  if (node == nodes.end() || (*node)->id != name) return nullptr;
  const auto [cached, is_new] = agents_.by_tag.try_emplace(name);
  Records& records = cached->second;
  if (is_new) records = encode({{(*node)->record.address, std::nullopt}});
  return records.ipv4.empty() && records.ipv6.empty() && records.host_names.empty() ? nullptr : &records;
}

Zone::Found Zone::find_node(const std::string& host) {
  if (Records* records = find_agent(host)) return {DnsCode::no_error, records};
  if (auto ip = encode_ip_address(host)) return find_address(std::move(*ip));
  if (!named_nodes_) {
    named_nodes_.emplace();
    for (const auto& service : services_) {
      for (const InstancePtr& instance : service.second.service->instances) {
        std::string name = to_lower(instance->record.address);
        if (name.ends_with('.')) name.pop_back();
        if (!encode_ip_address(name)) named_nodes_->try_emplace(std::move(name));
      }
    }
  }
  const auto node = named_nodes_->find(host);
  const std::optional<std::string> name = encode_dns_name(host);
  if (node == named_nodes_->end() || !name) return {DnsCode::name_error};
  node->second.host_names = {*name};
  return {DnsCode::no_error, &node->second};
}

Zone::Found Zone::find_address(std::string ip) {
  if (ip.empty()) return {DnsCode::name_error};
  address_.ipv4.clear();
  address_.ipv6.clear();
  std::vector<std::string>& family = ip.size() == 4 ? address_.ipv4 : address_.ipv6;
  family.push_back(std::move(ip));
  return {DnsCode::no_error, &address_};
}

Zone::Records* Zone::records_of(const std::string& name, const std::string& tag) {
  const auto found = services_.find(services::service_directory(name));
  if (found == services_.end())
    return name == "consul" && tag.empty() && !servers_.targets.empty() ? &servers_ : nullptr;
  Entry& entry = found->second;
  auto cached = entry.by_tag.find(tag);
  if (cached == entry.by_tag.end()) {
    Hosts hosts;
    bool has_ports = false;
    for (const InstancePtr& instance : entry.service->instances) {
      const services::ServiceRecord& record = instance->record;
      if (!record.healthy || (!tag.empty() && !instance->has_tag(tag))) continue;
      hosts.emplace_back(record.address,
                         record.port != 0 ? std::optional(srv_prefix(record.port)) : std::nullopt);
      has_ports = has_ports || record.port != 0;
    }
    // Beside real ports, a record with port 0 would attract connections that must fail.
    if (!has_ports) {
      for (auto& host : hosts) host.second = srv_prefix(0);
    }
    // Replaced entries stay in the count, which only empties the cache earlier.
    cached_records_ += hosts.size() + 1;
    cached = entry.by_tag.emplace(tag, encode(std::move(hosts))).first;
  }
  Records& records = cached->second;
  return records.ipv4.empty() && records.ipv6.empty() && records.host_names.empty() ? nullptr : &records;
}

Zone::Records Zone::encode(Hosts hosts) const {
  Records records;
  std::sort(hosts.begin(), hosts.end());
  hosts.erase(std::unique(hosts.begin(), hosts.end()), hosts.end());
  for (const auto& [host, prefix] : hosts) {
    const std::optional<std::string> ip = encode_ip_address(std::string(host));
    const std::optional<std::string> name =
        ip ? hex_label(*ip) + addr_suffix_ : encode_dns_name(to_lower(host));
    if (!name) continue;
    if (ip) {
      (ip->size() == 4 ? records.ipv4 : records.ipv6).push_back(*ip);
    } else {
      records.host_names.push_back(*name);
    }
    if (prefix) records.targets.push_back({*prefix + *name, prefix->size(), ip.value_or("")});
  }
  for (std::vector<std::string>* list : {&records.ipv4, &records.ipv6, &records.host_names})
    sort_unique(*list);
  return records;
}

bool Zone::add_addresses(Section section, std::string_view owner, Records& records, DnsType type) {
  std::vector<const Records*> aliases;
  Records* last = &records;
  // A name has at most one CNAME record, and no addresses beside it.
  while (last->ipv4.empty() && last->ipv6.empty()) {
    if (aliases.size() == kMaxAliases || std::find(aliases.begin(), aliases.end(), last) != aliases.end())
      return true;
    aliases.push_back(last);
    if (std::exchange(last->alias_chosen_in, responses_) != responses_)
      pick_next(last->host_names, 0, random_);
    const std::string& host = last->host_names.front();
    if (!response_.add(section, owner, DnsType::cname, host) || type == DnsType::cname) return true;
    owner = host;
    last = find(dns_labels(host)).records;
    if (last == nullptr) return true;
  }
  if ((type == DnsType::a || type == DnsType::any) && !last->ipv4.empty()) {
    add_shuffled(section, owner, last->ipv4, DnsType::a);
  } else if ((type == DnsType::aaaa || type == DnsType::any) && !last->ipv6.empty()) {
    add_shuffled(section, owner, last->ipv6, DnsType::aaaa);
  } else {
    return !aliases.empty();
  }
  return true;
}

void Zone::add_shuffled(Section section, std::string_view owner, std::vector<std::string>& records,
                        DnsType type) {
  const size_t count = is_for_resolver_ ? std::min(records.size(), kMaxResolverRecords) : records.size();
  for (size_t i = 0; i < count; ++i) {
    if (!response_.add(section, owner, type, pick_next(records, i, random_))) return;
  }
}

// RFC 2782 forbids compressing a target, but the owner of its address record may point to it. An address is
// repeated for each target, because HAProxy gives each address record to one instance only.
void Zone::add_targets(Records& records, DnsType type) {
  const size_t count =
      is_for_resolver_ ? std::min(records.targets.size(), kMaxResolverRecords) : records.targets.size();
  std::vector<size_t> record_ends;
  for (size_t i = 0; i < count; ++i) {
    const Target& target = pick_next(records.targets, i, random_);
    if (!response_.add(Section::answer, DnsResponse::question_name(), type, target.data)) return;
    record_ends.push_back(response_.size());
  }
  for (size_t i = 0; i < count; ++i) {
    const Target& target = records.targets[i];
    const std::string_view name = std::string_view(target.data).substr(target.name_offset);
    const size_t offset = record_ends[i] - name.size();
    const std::string pointer = big_endian(0xc000 | static_cast<uint32_t>(offset), 2);
    const std::string_view owner = offset <= kMaxPointerOffset ? std::string_view(pointer) : name;
    if (!target.ip.empty()) {
      if (!response_.add(Section::additional, owner, address_type(target.ip), target.ip)) return;
    } else if (!is_for_resolver_) {  // a resolver asks for them itself, and repeats would count against its
                                     // limit
      if (Records* host = find(dns_labels(name)).records)
        add_addresses(Section::additional, owner, *host, DnsType::any);
    }
  }
}

}  // namespace paddock::catalog
