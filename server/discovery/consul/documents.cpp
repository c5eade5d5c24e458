#include "server/discovery/consul/documents.h"

#include <arpa/inet.h>
#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <span>

#include "protocol/base/host_port.h"
#include "protocol/base/text.h"

namespace paddock::catalog {
namespace {

// Appends to one string. A tree of JSON values for 10,000 instances would take ten times as long.
class JsonWriter {
 public:
  void open(char bracket) {
    separate();
    text_ += bracket;
    needs_comma_ = false;
  }
  void close(char bracket) {
    text_ += bracket;
    needs_comma_ = true;
  }
  JsonWriter& key(std::string_view name) {
    string(name);
    text_ += ':';
    needs_comma_ = false;
    return *this;
  }
  // `json`: one value, or several members of an object.
  void raw(std::string_view json) {
    separate();
    text_ += json;
  }
  void number(int64_t value) {
    const fmt::format_int digits(value);
    raw({digits.data(), digits.size()});
  }
  // Requires: valid UTF-8.
  void string(std::string_view value) {
    raw("\"");
    for (;;) {
      const auto special = std::find_if(value.begin(), value.end(),
                                        [](unsigned char c) { return c < ' ' || c == '"' || c == '\\'; });
      const auto plain = static_cast<size_t>(special - value.begin());
      text_ += value.substr(0, plain);
      if (special == value.end()) break;
      fmt::format_to(std::back_inserter(text_), "\\u{:04x}", static_cast<unsigned>(*special));
      value.remove_prefix(plain + 1);
    }
    text_ += '"';
  }
  void strings(const std::vector<std::string>& values) {
    open('[');
    for (const std::string& value : values) string(value);
    close(']');
  }
  void object(const std::map<std::string, std::string>& members) {
    open('{');
    for (const auto& [name, value] : members) key(name).string(value);
    close('}');
  }
  std::string take() { return std::move(text_); }

 private:
  void separate() {
    if (needs_comma_) text_ += ',';
    needs_comma_ = true;
  }

  std::string text_;
  bool needs_comma_ = false;
};

// With Consul's defaults for an instance that no agent has registered.
const services::AgentRegistration& details_of(const Instance& instance) {
  static const services::AgentRegistration defaults;
  return instance.record.agent ? *instance.record.agent : defaults;
}

const std::string& service_id(const Instance& instance) {
  return instance.record.agent ? instance.record.agent->service_id : instance.id;
}

// `?passing` omits an instance with a warning, although it is healthy for DNS.
bool is_passing(const services::ServiceRecord& record) {
  return record.healthy &&
         std::all_of(record.checks.begin(), record.checks.end(),
                     [](const services::AgentCheck& one) { return one.status == "passing"; });
}

// In the form of a UUID, and the same on every server: two rounds of FNV-1a.
std::string node_id(std::string_view name) {
  std::string id;
  uint64_t hash = 0xcbf29ce484222325;
  for (int round = 0; round < 2; ++round) {
    for (const char c : name) hash = (hash ^ static_cast<unsigned char>(c)) * 0x100000001b3;
    for (int shift = 0; shift < 64; shift += 4) {
      if (id.size() == 8 || id.size() == 13 || id.size() == 18 || id.size() == 23) id += '-';
      id += "0123456789abcdef"[(hash >> shift) & 15];
    }
  }
  return id;
}

std::string leader_address(const EnsembleInfo& ensemble) {
  return ensemble.leader ? join_host_port(ensemble.leader->host, ensemble.leader->port) : "";
}

FilterEntry::TextMap node_addresses(const std::string& address) {
  FilterEntry::TextMap addresses = {{"lan", address}, {"wan", address}};
  for (std::string& tag : ip_address_tags(address)) addresses.emplace(std::move(tag), address);
  return addresses;
}

const std::string& node_address(const Instance& instance) {
  return instance.record.agent ? instance.record.agent->node_address : instance.record.address;
}

FilterEntry::TextMap agent_tags(const AgentInfo& member, const std::string& id) {
  return {{"acls", "0"},
          {"build", fmt::format("{}:{}", kConsulVersion, kConsulRevision)},
          {"dc", member.datacenter},
          {"id", id},
          {"paddock_version", member.version},
          {"role", "node"},
          {"segment", ""},
          {"vsn", "2"},
          {"vsn_max", "3"},
          {"vsn_min", "2"}};
}

// Monitoring tools find the leader by comparing a member's address and the tag `port` with status/leader.
FilterEntry::TextMap server_tags(const AgentInfo& member, const std::string& id, int32_t port) {
  FilterEntry::TextMap tags = agent_tags(member, id);
  tags["role"] = "consul";
  tags["port"] = std::to_string(port);
  return tags;
}

constexpr int64_t kMemberAlive = 1;
constexpr int64_t kMemberFailed = 4;

void write_member(JsonWriter& json, std::string_view name, std::string_view address,
                  const FilterEntry::TextMap& tags, int64_t status) {
  json.open('{');
  json.key("Name").string(name);
  json.key("Addr").string(address);
  json.key("Tags").object(tags);
  json.key("Status").number(status);
  json.raw(R"("Port":0,"ProtocolMin":0,"ProtocolMax":0,"ProtocolCur":0)");
  json.raw(R"("DelegateMin":0,"DelegateMax":0,"DelegateCur":0)");
  json.close('}');
}

constexpr std::string_view kNoProxy = R"({"Mode":"","MeshGateway":{},"Expose":{}})";

// The checks that no znode lists.
const services::AgentCheck& serf_check(bool has_failed) {
  static const services::AgentCheck alive{
      "serfHealth", "Serf Health Status", "passing", "", "Agent alive and reachable", "", true};
  static const services::AgentCheck failed{
      alive.id, alive.name, "critical", "", "Agent not live or unreachable", "", true};
  return has_failed ? failed : alive;
}

services::AgentCheck session_check(const Instance& instance) {
  const std::string status(services::health_name(instance.record.healthy));
  return {"service:" + instance.id, "Service check", status, "", instance.record.reason, "session"};
}

FilterEntry filter_entry(const Instance& instance, const services::AgentCheck& check) {
  FilterEntry entry;
  entry.node = instance.node_name();
  entry.check_id = check.id;
  entry.check_name = check.name;
  entry.check_type = check.type;
  entry.status = check.status;
  entry.notes = check.notes;
  entry.output = check.output;
  if (check.is_of_node) return entry;
  entry.service = instance.service;
  entry.service_id = service_id(instance);
  entry.tags = instance.record.tags;
  return entry;
}

class DocumentWriter {
 public:
  DocumentWriter(const Selection& selection, const Catalog& catalog, const AgentInfo& agent)
      : selection_(selection),
        catalog_(catalog),
        agent_(agent),
        filter_(parse_filter(selection.filter, selection.endpoint).value()) {}

  std::string write(const EnsembleInfo& ensemble) {
    switch (selection_.endpoint) {
      case Endpoint::leader:
        json_.string(leader_address(ensemble));
        break;
      case Endpoint::peers:
        peers(ensemble);
        break;
      case Endpoint::agent_self:
        agent_self(ensemble);
        break;
      case Endpoint::wan_members:
        wan_members(ensemble);
        break;
      case Endpoint::agent_services:
      case Endpoint::agent_checks:
        json_.raw("{}");  // no instance is registered with a particular server
        break;
      case Endpoint::datacenters:
        json_.strings({agent_.datacenter});
        break;
      case Endpoint::services:
        service_names();
        break;
      case Endpoint::nodes:
        nodes();
        break;
      case Endpoint::health_state:
        checks_in_state();
        break;
      case Endpoint::members:
        members();
        break;
      case Endpoint::catalog_node:
      case Endpoint::node_services:
      case Endpoint::health_node:
        one_node();
        break;
      case Endpoint::catalog_service:
        selected_instances(&DocumentWriter::catalog_entry);
        break;
      case Endpoint::health_service:
        selected_instances(&DocumentWriter::health_entry);
        break;
      case Endpoint::health_checks:
        selected_instances(&DocumentWriter::checks);
        break;
    }
    return json_.take();
  }

 private:
  // For a list of nodes or instances.
  bool passes_filter(const Instance& instance) const {
    if (filter_.is_empty()) return true;
    const services::ServiceRecord& record = instance.record;
    const services::AgentRegistration& details = details_of(instance);
    const std::string id = record.agent ? details.node_id : node_id(record.address);
    const FilterEntry::TextMap addresses = node_addresses(node_address(instance));
    const services::AgentCheck implied =
        record.agent ? serf_check(instance.has_failed) : session_check(instance);
    FilterEntry::List all_checks = {filter_entry(instance, implied)};
    for (const services::AgentCheck& one : record.checks) all_checks.push_back(filter_entry(instance, one));

    FilterEntry entry;
    entry.node = instance.node_name();
    entry.node_id = id;
    entry.node_address = node_address(instance);
    entry.datacenter = agent_.datacenter;
    entry.node_addresses = &addresses;
    entry.node_meta = &details.node_meta;
    entry.service = instance.service;
    entry.service_id = service_id(instance);
    entry.address = record.address;
    entry.port = record.port;
    entry.tags = record.tags;
    entry.meta = &record.metadata;
    entry.addresses = &details.tagged_addresses;
    entry.passing_weight = details.passing_weight;
    entry.warning_weight = details.warning_weight;
    entry.enables_tag_override = details.enables_tag_override;
    entry.checks = &all_checks;
    return filter_.accepts(entry);
  }

  void peers(const EnsembleInfo& ensemble) {
    json_.open('[');
    for (const ServerAddress& voter : ensemble.voters) json_.string(join_host_port(voter.host, voter.port));
    json_.close(']');
  }

  void identity(const std::string& id) {
    json_.key("Datacenter").string(agent_.datacenter);
    json_.key("PrimaryDatacenter").string(agent_.datacenter);
    json_.key("NodeName").string(agent_.node_name);
    json_.key("NodeID").string(id);
    json_.key("Version").string(kConsulVersion);
    json_.key("Revision").string(kConsulRevision);
    json_.raw(R"("BuildDate":"1970-01-01T00:00:01Z")");  // Consul's value for an unknown date
  }

  void agent_self(const EnsembleInfo& ensemble) {
    const std::string id = node_id(agent_.node_name);
    json_.open('{');
    json_.key("Config").open('{');
    identity(id);
    json_.key("PaddockVersion").string(agent_.version);
    json_.raw(R"("Server":true)");
    json_.close('}');
    json_.key("DebugConfig").open('{');
    identity(id);
    json_.raw(R"("ConnectEnabled":false,"ServerMode":true)");
    json_.close('}');
    write_member(json_.key("Member"), agent_.node_name, ensemble.self.host,
                 server_tags(agent_, id, ensemble.self.port), kMemberAlive);
    json_.key("Stats").open('{');
    json_.key("agent").object(
        {{"check_monitors", "0"}, {"check_ttls", "0"}, {"checks", "0"}, {"services", "0"}});
    json_.key("build").object(build_stats(agent_.version));
    json_.key("consul").object({{"acl", "disabled"},
                                {"bootstrap", "false"},
                                {"known_datacenters", "1"},
                                {"leader", ensemble.leader == ensemble.self ? "true" : "false"},
                                {"leader_addr", leader_address(ensemble)},
                                {"server", "true"}});
    json_.close('}');
    json_.raw(R"("Coord":null,"Meta":{})");
    json_.close('}');
  }

  // Consul always lists itself. The name has no instances here, so that nobody routes to a server.
  void service_names() {
    json_.open('{');
    Instance built_in;
    built_in.service = built_in.id = "consul";
    if (!catalog_.services().contains("consul") && has_node_meta(built_in) && passes_filter(built_in))
      json_.raw(R"("consul":[])");
    const bool is_filtered = !selection_.node_meta.empty() || !filter_.is_empty();
    for (const auto& entry : catalog_.services()) {
      is_filtered ? selected_tags(*entry.second) : json_.key(entry.second->name).strings(entry.second->tags);
    }
    json_.close('}');
  }

  void selected_tags(const Service& service) {
    std::set<std::string> tags;
    bool has_instances = false;
    for (const InstancePtr& instance : service.instances) {
      if (!has_node_meta(*instance) || !passes_filter(*instance)) continue;
      has_instances = true;
      tags.insert(instance->record.tags.begin(), instance->record.tags.end());
    }
    if (has_instances) json_.key(service.name).strings({tags.begin(), tags.end()});
  }

  bool has_node_meta(const Instance& instance) const {
    const auto& meta = details_of(instance).node_meta;
    return std::includes(meta.begin(), meta.end(), selection_.node_meta.begin(), selection_.node_meta.end());
  }

  std::span<const InstancePtr> agent_nodes() const {
    return catalog_.nodes() ? catalog_.nodes()->instances : std::span<const InstancePtr>();
  }

  std::map<std::string, const Instance*> selected_nodes() const {
    std::map<std::string, const Instance*> nodes;
    for (const auto& entry : catalog_.services()) {
      for (const InstancePtr& instance : entry.second->instances) {
        const Instance*& first = nodes[to_lower(instance->node_name())];
        if (first == nullptr || instance->create_index < first->create_index) first = instance.get();
      }
    }
    for (const InstancePtr& node : agent_nodes()) nodes[to_lower(node->node_name())] = node.get();
    std::erase_if(nodes, [this](const auto& entry) { return !has_node_meta(*entry.second); });
    return nodes;
  }

  void nodes() {
    json_.open('[');
    for (const auto& entry : selected_nodes()) {
      if (passes_filter(*entry.second)) node(*entry.second);
    }
    json_.close(']');
  }

  void member(std::string_view name, std::string_view address, const FilterEntry::TextMap& tags,
              bool has_failed) {
    FilterEntry entry;
    entry.node = name;
    entry.address = address;
    entry.meta = &tags;
    entry.member_status = has_failed ? kMemberFailed : kMemberAlive;
    if (filter_.accepts(entry)) write_member(json_, name, address, tags, entry.member_status);
  }

  void members() {
    json_.open('[');
    for (const InstancePtr& node : agent_nodes()) {
      const services::AgentRegistration& details = details_of(*node);
      member(node->node_name(), node->record.address,
             agent_tags({agent_.datacenter, details.node, details.version}, details.node_id),
             node->has_failed);
    }
    json_.close(']');
  }

  // consul_exporter fails the whole scrape if two members have the same name.
  void wan_members(const EnsembleInfo& ensemble) {
    json_.open('[');
    for (const ServerAddress& voter : ensemble.voters) {
      const bool shares_host = std::ranges::count(ensemble.voters, voter.host, &ServerAddress::host) > 1;
      const std::string name = shares_host ? fmt::format("{}-{}", voter.host, voter.port) : voter.host;
      FilterEntry::TextMap tags = server_tags(agent_, node_id(name), voter.port);
      tags.erase("paddock_version");  // that of another server is not known
      member(fmt::format("{}.{}", name, agent_.datacenter), voter.host, tags, voter.is_dead);
    }
    json_.close(']');
  }

  void one_node() {
    const std::vector<const Instance*> instances = catalog_.instances_of_node(selection_.name);
    const Instance* described = catalog_.find_node(selection_.name);
    if (described == nullptr && !instances.empty()) {
      described = *std::min_element(
          instances.begin(), instances.end(),
          [](const Instance* a, const Instance* b) { return a->create_index < b->create_index; });
    }
    if (selection_.endpoint == Endpoint::health_node) {
      json_.open('[');
      if (described != nullptr) node_checks(*described, "any");
      for (const Instance* instance : instances) checks(*instance);
      return json_.close(']');
    }
    const bool is_list = selection_.endpoint == Endpoint::node_services;
    if (described == nullptr) return json_.raw(is_list ? R"({"Node":null,"Services":null})" : "null");
    json_.open('{');
    json_.key("Node");
    node(*described);
    json_.key("Services").open(is_list ? '[' : '{');
    for (const Instance* instance : instances) {
      if (!passes_filter(*instance)) continue;
      if (!is_list) json_.key(service_id(*instance));
      service(*instance);
    }
    json_.close(is_list ? ']' : '}');
    json_.close('}');
  }

  void checks_in_state() {
    json_.open('[');
    for (const auto& entry : selected_nodes()) node_checks(*entry.second, selection_.name);
    for (const auto& entry : catalog_.services()) {
      for (const InstancePtr& instance : entry.second->instances) {
        if (has_node_meta(*instance)) checks_with(*instance, selection_.name);
      }
    }
    json_.close(']');
  }

  void selected_instances(void (DocumentWriter::*write_one)(const Instance&)) {
    json_.open('[');
    if (const auto found = catalog_.services().find(selection_.name); found != catalog_.services().end()) {
      for (const InstancePtr& instance : found->second->instances) {
        const bool has_tags = std::all_of(selection_.tags.begin(), selection_.tags.end(),
                                          [&](const std::string& tag) { return instance->has_tag(tag); });
        if (has_tags && has_node_meta(*instance) &&
            (!selection_.only_passing || is_passing(instance->record)))
          (this->*write_one)(*instance);
      }
    }
    json_.close(']');
  }

  void close_with_indexes(int64_t created, int64_t modified) {
    json_.key("CreateIndex").number(created);
    json_.key("ModifyIndex").number(modified);
    json_.close('}');
  }

  void node_members(const Instance& instance) {
    const auto& agent = instance.record.agent;
    json_.key("ID").string(agent ? agent->node_id : node_id(instance.record.address));
    json_.key("Node").string(instance.node_name());
    json_.key("Address").string(node_address(instance));
    json_.key("Datacenter").string(agent_.datacenter);
    json_.key("TaggedAddresses").object(node_addresses(node_address(instance)));
  }

  void node(const Instance& instance) {
    json_.open('{');
    node_members(instance);
    json_.key("Meta").object(details_of(instance).node_meta);
    close_with_indexes(instance.create_index, instance.create_index);
  }

  void weights(const Instance& instance) {
    const auto& agent = instance.record.agent;
    json_.open('{');
    json_.key("Passing").number(agent ? agent->passing_weight : 1);
    json_.key("Warning").number(agent ? agent->warning_weight : 1);
    json_.close('}');
  }

  void tagged_addresses(std::string_view name, const Instance& instance) {
    const auto& addresses = details_of(instance).tagged_addresses;
    if (addresses.empty()) return;
    json_.key(name).open('{');
    for (const auto& [tag, tagged] : addresses) {
      json_.key(tag).open('{');
      json_.key("Address").string(tagged.address);
      json_.key("Port").number(tagged.port);
      json_.close('}');
    }
    json_.close('}');
  }

  void check(const Instance& instance, const services::AgentCheck& one, std::string_view state) {
    if (state != "any" && state != one.status) return;
    // An instance that the filter has selected keeps all its checks.
    const bool is_filtered = !filter_.is_empty() && selection_.endpoint != Endpoint::health_service;
    if (is_filtered && !filter_.accepts(filter_entry(instance, one))) return;
    json_.open('{');
    json_.key("Node").string(instance.node_name());
    json_.key("CheckID").string(one.id);
    json_.key("Name").string(one.name);
    json_.key("Type").string(one.type);
    json_.key("Notes").string(one.notes);
    json_.key("Status").string(one.status);
    json_.key("Output").string(one.output);
    json_.raw(R"("Interval":"","Timeout":"","ExposedPort":0,"Definition":{})");
    if (one.is_of_node) {
      json_.raw(R"("ServiceID":"","ServiceName":"","ServiceTags":[])");
      const bool is_serf = &one == &serf_check(instance.has_failed);
      return close_with_indexes(instance.create_index,
                                is_serf ? instance.create_index : instance.modify_index);
    }
    json_.key("ServiceID").string(service_id(instance));
    json_.key("ServiceName").string(instance.service);
    json_.key("ServiceTags").strings(instance.record.tags);
    close_with_indexes(instance.create_index, instance.modify_index);
  }

  void checks_with(const Instance& instance, std::string_view state) {
    for (const services::AgentCheck& one : instance.record.checks) {
      if (!one.is_of_node) check(instance, one, state);
    }
    if (!instance.record.agent) check(instance, session_check(instance), state);
  }

  void checks(const Instance& instance) { checks_with(instance, "any"); }

  void node_checks(const Instance& instance, std::string_view state) {
    if (instance.record.agent) check(instance, serf_check(instance.has_failed), state);
    for (const services::AgentCheck& one : instance.record.checks) {
      if (one.is_of_node) check(instance, one, state);
    }
  }

  void service(const Instance& instance) {
    json_.open('{');
    json_.key("ID").string(service_id(instance));
    json_.key("Service").string(instance.service);
    json_.key("Tags").strings(instance.record.tags);
    json_.key("Address").string(instance.record.address);
    json_.key("Port").number(instance.record.port);
    json_.key("Meta").object(instance.record.metadata);
    tagged_addresses("TaggedAddresses", instance);
    json_.key("EnableTagOverride").raw(details_of(instance).enables_tag_override ? "true" : "false");
    json_.key("Weights");
    weights(instance);
    json_.key("Proxy").raw(kNoProxy);
    json_.raw(R"("Connect":{},"PeerName":"")");
    close_with_indexes(instance.create_index, instance.modify_index);
  }

  void health_entry(const Instance& instance) {
    if (!passes_filter(instance)) return;
    json_.open('{');
    json_.key("Node");
    node(instance);
    json_.key("Service");
    service(instance);
    json_.key("Checks").open('[');
    node_checks(instance, "any");
    checks(instance);
    json_.close(']');
    json_.close('}');
  }

  void catalog_entry(const Instance& instance) {
    if (!passes_filter(instance)) return;
    json_.open('{');
    node_members(instance);
    json_.key("NodeMeta").object(details_of(instance).node_meta);
    json_.key("ServiceID").string(service_id(instance));
    json_.key("ServiceName").string(instance.service);
    json_.key("ServiceTags").strings(instance.record.tags);
    json_.key("ServiceAddress").string(instance.record.address);
    json_.key("ServicePort").number(instance.record.port);
    json_.key("ServiceMeta").object(instance.record.metadata);
    tagged_addresses("ServiceTaggedAddresses", instance);
    json_.key("ServiceEnableTagOverride").raw(details_of(instance).enables_tag_override ? "true" : "false");
    json_.key("ServiceWeights");
    weights(instance);
    json_.key("ServiceProxy").raw(kNoProxy);
    json_.raw(R"("ServiceKind":"","ServiceSocketPath":"","ServiceConnect":{})");
    close_with_indexes(instance.create_index, instance.modify_index);
  }

  const Selection& selection_;
  const Catalog& catalog_;
  const AgentInfo& agent_;
  const Filter filter_;
  JsonWriter json_;
};

}  // namespace

std::string render_member(const AgentInfo& agent, const std::string& id, const std::string& address) {
  JsonWriter json;
  write_member(json, agent.node_name, address, agent_tags(agent, id), kMemberAlive);
  return json.take();
}

std::vector<std::string> ip_address_tags(const std::string& address) {
  in6_addr parsed{};
  const bool is_ipv6 = ::inet_pton(AF_INET6, address.c_str(), &parsed) == 1;
  if (is_ipv6 && !IN6_IS_ADDR_V4MAPPED(&parsed)) return {"lan_ipv6", "wan_ipv6"};
  if (is_ipv6 || ::inet_pton(AF_INET, address.c_str(), &parsed) == 1) return {"lan_ipv4", "wan_ipv4"};
  return {};
}

std::map<std::string, std::string> build_stats(const std::string& paddock_version) {
  return {{"paddock_version", paddock_version},
          {"prerelease", ""},
          {"revision", kConsulRevision},
          {"version", kConsulVersion},
          {"version_metadata", ""}};
}

std::string render(const Selection& selection, const Catalog& catalog, const AgentInfo& agent,
                   const EnsembleInfo& ensemble) {
  return DocumentWriter(selection, catalog, agent).write(ensemble);
}

}  // namespace paddock::catalog
