#include "server/discovery/consul/filter_schema.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <optional>

namespace paddock::catalog {
namespace {

// An object has no `field`. The `members` of a map or a list are those of its elements.
struct SchemaField {
  std::string_view name;
  std::optional<Selector::Field> field;
  const SchemaField* members = nullptr;
  size_t member_count = 0;
};

template <size_t Count>
constexpr SchemaField nested(std::string_view name, const SchemaField (&members)[Count],
                             std::optional<Selector::Field> field = std::nullopt) {
  return {name, field, members, Count};
}

constexpr Selector::Text kNoText = nullptr;
constexpr Selector::Number kNoNumber = nullptr;
constexpr Selector::Flag kNoFlag = nullptr;
constexpr Selector::List kNoList = nullptr;

constexpr SchemaField kGatewayFields[] = {{"Mode", kNoText}};
constexpr SchemaField kUpstreamFields[] = {{"Datacenter", kNoText},
                                           {"DestinationName", kNoText},
                                           {"DestinationNamespace", kNoText},
                                           {"DestinationPartition", kNoText},
                                           {"DestinationPeer", kNoText},
                                           {"DestinationType", kNoText},
                                           {"LocalBindAddress", kNoText},
                                           {"LocalBindPort", kNoNumber},
                                           {"LocalBindSocketMode", kNoText},
                                           {"LocalBindSocketPath", kNoText},
                                           nested("MeshGateway", kGatewayFields)};
constexpr SchemaField kExposedPathFields[] = {{"ListenerPort", kNoNumber},
                                              {"LocalPathPort", kNoNumber},
                                              {"ParsedFromCheck", kNoFlag},
                                              {"Path", kNoText},
                                              {"Protocol", kNoText}};
constexpr SchemaField kExposeFields[] = {{"Checks", kNoFlag}, nested("Paths", kExposedPathFields, kNoList)};
constexpr SchemaField kTransparentProxyFields[] = {{"DialedDirectly", kNoFlag},
                                                   {"OutboundListenerPort", kNoNumber}};
constexpr SchemaField kProxyFields[] = {{"DestinationServiceID", kNoText},
                                        {"DestinationServiceName", kNoText},
                                        nested("Expose", kExposeFields),
                                        {"LocalServiceAddress", kNoText},
                                        {"LocalServicePort", kNoNumber},
                                        {"LocalServiceSocketPath", kNoText},
                                        nested("MeshGateway", kGatewayFields),
                                        {"Mode", kNoText},
                                        nested("TransparentProxy", kTransparentProxyFields),
                                        nested("Upstreams", kUpstreamFields, kNoList)};
constexpr SchemaField kConnectFields[] = {{"Native", kNoFlag}};

constexpr SchemaField kAddressFields[] = {{"Address", &FilterEntry::address}, {"Port", &FilterEntry::port}};
constexpr SchemaField kWeightFields[] = {{"Passing", &FilterEntry::passing_weight},
                                         {"Warning", &FilterEntry::warning_weight}};
constexpr SchemaField kNodeFields[] = {{"Address", &FilterEntry::node_address},
                                       {"Datacenter", &FilterEntry::datacenter},
                                       {"ID", &FilterEntry::node_id},
                                       {"Meta", &FilterEntry::node_meta},
                                       {"Node", &FilterEntry::node},
                                       {"Partition", kNoText},
                                       {"PeerName", kNoText},
                                       {"TaggedAddresses", &FilterEntry::node_addresses}};
constexpr SchemaField kServiceFields[] = {{"Address", &FilterEntry::address},
                                          nested("Connect", kConnectFields),
                                          {"EnableTagOverride", &FilterEntry::enables_tag_override},
                                          {"ID", &FilterEntry::service_id},
                                          {"Kind", kNoText},
                                          {"Meta", &FilterEntry::meta},
                                          {"PeerName", kNoText},
                                          {"Port", &FilterEntry::port},
                                          nested("Proxy", kProxyFields),
                                          {"Service", &FilterEntry::service},
                                          {"SocketPath", kNoText},
                                          nested("TaggedAddresses", kAddressFields, &FilterEntry::addresses),
                                          {"Tags", &FilterEntry::tags},
                                          nested("Weights", kWeightFields)};
constexpr SchemaField kCheckFields[] = {{"CheckID", &FilterEntry::check_id},
                                        {"ExposedPort", kNoNumber},
                                        {"Interval", kNoText},
                                        {"Name", &FilterEntry::check_name},
                                        {"Node", &FilterEntry::node},
                                        {"Notes", &FilterEntry::notes},
                                        {"Output", &FilterEntry::output},
                                        {"PeerName", kNoText},
                                        {"ServiceID", &FilterEntry::service_id},
                                        {"ServiceName", &FilterEntry::service},
                                        {"ServiceTags", &FilterEntry::tags},
                                        {"Status", &FilterEntry::status},
                                        {"Timeout", kNoText},
                                        {"Type", &FilterEntry::check_type}};
constexpr SchemaField kCatalogEntryFields[] = {
    {"Address", &FilterEntry::node_address},
    {"Datacenter", &FilterEntry::datacenter},
    {"ID", &FilterEntry::node_id},
    {"Node", &FilterEntry::node},
    {"NodeMeta", &FilterEntry::node_meta},
    {"PeerName", kNoText},
    {"ServiceAddress", &FilterEntry::address},
    nested("ServiceConnect", kConnectFields),
    {"ServiceEnableTagOverride", &FilterEntry::enables_tag_override},
    {"ServiceID", &FilterEntry::service_id},
    {"ServiceKind", kNoText},
    {"ServiceMeta", &FilterEntry::meta},
    {"ServiceName", &FilterEntry::service},
    {"ServicePort", &FilterEntry::port},
    nested("ServiceProxy", kProxyFields),
    {"ServiceSocketPath", kNoText},
    nested("ServiceTaggedAddresses", kAddressFields, &FilterEntry::addresses),
    {"ServiceTags", &FilterEntry::tags},
    nested("ServiceWeights", kWeightFields),
    {"TaggedAddresses", &FilterEntry::node_addresses}};
constexpr SchemaField kHealthEntryFields[] = {nested("Checks", kCheckFields, &FilterEntry::checks),
                                              nested("Node", kNodeFields), nested("Service", kServiceFields)};
constexpr SchemaField kMemberFields[] = {
    {"Addr", &FilterEntry::address}, {"DelegateCur", kNoNumber},
    {"DelegateMax", kNoNumber},      {"DelegateMin", kNoNumber},
    {"Name", &FilterEntry::node},    {"Port", &FilterEntry::port},
    {"ProtocolCur", kNoNumber},      {"ProtocolMax", kNoNumber},
    {"ProtocolMin", kNoNumber},      {"Status", &FilterEntry::member_status},
    {"Tags", &FilterEntry::meta}};

// In the order of FilterSchema.
constexpr std::array kSchemas = {nested("", kNodeFields),        nested("", kServiceFields),
                                 nested("", kCheckFields),       nested("", kCatalogEntryFields),
                                 nested("", kHealthEntryFields), nested("", kMemberFields)};

// `valid`: how many of the names lead to `object`.
Fault invalid_selector(std::span<const std::string> names, size_t valid, const SchemaField& object) {
  std::vector<std::string_view> members(object.member_count);
  for (size_t i = 0; i < members.size(); ++i) members[i] = object.members[i].name;
  const std::string owner = valid == 0 ? "this list" : fmt::format("{}", fmt::join(names.first(valid), "."));
  return make_fault("the selector \"{}\" is not valid; {} has {}{}", fmt::join(names, "."), owner,
                    members.empty() ? "no fields" : "the fields ", fmt::join(members, ", "));
}

}  // namespace

Result<Selector> find_selector(FilterSchema schema, const std::vector<std::string>& names) {
  Selector selector{kNoText};
  SchemaField current = kSchemas.at(static_cast<size_t>(schema));
  for (size_t at = 0; at < names.size(); ++at) {
    const Selector::Field field = current.field.value_or(kNoText);
    if (const auto* texts = std::get_if<Selector::TextMap>(&field)) {
      selector.parent = *texts;
      selector.key = names[at];
      current.field = kNoText;
    } else if (const auto* addresses = std::get_if<Selector::AddressMap>(&field)) {
      selector.parent = *addresses;
      selector.key = names[at];
      current.field.reset();
    } else {
      if (const auto* list = std::get_if<Selector::List>(&field)) selector.parent = *list;
      const std::span<const SchemaField> members(current.members, current.member_count);
      const auto member = std::find_if(members.begin(), members.end(),
                                       [&](const SchemaField& one) { return one.name == names[at]; });
      if (member == members.end()) return invalid_selector(names, at, current);
      current = *member;
    }
  }
  if (!current.field) return invalid_selector(names, names.size(), current);
  selector.field = *current.field;
  return selector;
}

}  // namespace paddock::catalog
