#include "protocol/services/instance_fields.h"

#include <limits>
#include <type_traits>
#include <utility>

#include "protocol/base/text.h"
#include "protocol/json/document.h"
#include "protocol/json/unicode.h"

namespace paddock::services {
namespace {

using Json = json::SortedDocument;

// Reading and destruction are not recursive, and nested values are never copied, so the size is the only
// limit that the fields need. Jackson writes half a surrogate pair as an escape.
constexpr json::Rules kFieldRules{
    .max_depth = json::kUnlimited, .max_members = json::kUnlimited, .broken_text = json::BrokenText::replace};

// Null if the member is missing or null.
const Json* member(const Json& object, const char* name) {
  const auto found = object.find(name);
  return found == object.end() || found->is_null() ? nullptr : &*found;
}

template <class T>
bool has_type(const Json& value) {
  if constexpr (std::is_same_v<T, std::string>) {
    return value.is_string();
  } else if constexpr (std::is_same_v<T, bool>) {
    return value.is_boolean();
  } else {
    if (value.is_number_unsigned()) return std::in_range<T>(value.get<uint64_t>());
    return value.is_number_integer() && std::in_range<T>(value.get<int64_t>());
  }
}

// Returns false if the member has the wrong type.
template <class T>
bool read_member(const Json& object, const char* name, std::optional<T>& field) {
  const Json* value = member(object, name);
  if (value == nullptr) return true;
  if (has_type<T>(*value)) field = value->get<T>();
  return field.has_value();
}

std::optional<std::vector<InstanceFields::UriPart>> uri_parts_of(const Json& spec) {
  if (!spec.is_object()) return std::nullopt;
  std::vector<InstanceFields::UriPart> parts;
  const Json* list = member(spec, "parts");
  if (list == nullptr) return parts;
  if (!list->is_array()) return std::nullopt;
  for (const Json& part : *list) {
    std::optional<std::string> value;
    std::optional<bool> is_variable;
    if (!part.is_object() || !read_member(part, "value", value) ||
        !read_member(part, "variable", is_variable))
      return std::nullopt;
    parts.push_back({value.value_or(""), is_variable.value_or(false)});
  }
  return parts;
}

std::string scalar_text(const Json& value) {
  return value.is_string() ? value.get<std::string>() : json::write(value);
}

bool is_scalar(const Json& value) {
  return value.is_primitive() && !value.is_null();
}

template <class T>
T member_or(const Json& object, const char* name, T otherwise) {
  std::optional<T> value;
  read_member(object, name, value);
  return value.value_or(std::move(otherwise));
}

void read_agent_collections(const Json& details, AgentRegistration& agent) {
  if (const Json* addresses = member(details, "TaggedAddresses")) {
    for (const auto& item : addresses->items())
      agent.tagged_addresses[item.key()] = {member_or<std::string>(item.value(), "Address", ""),
                                            member_or(item.value(), "Port", 0)};
  }
  if (const Json* meta = member(details, "NodeMeta")) {
    for (const auto& item : meta->items()) {
      if (item.value().is_string()) agent.node_meta[item.key()] = scalar_text(item.value());
    }
  }
  if (const Json* instances = member(details, "Instances")) {
    std::vector<std::string>& paths = agent.instances.emplace();
    for (const Json& path : *instances) {
      if (path.is_string()) paths.push_back(scalar_text(path));
    }
  }
}

void read_agent_details(const Json& details, InstanceFields& fields) {
  const auto text = [](const Json& object, const char* name) {
    return member_or<std::string>(object, name, "");
  };
  AgentRegistration agent{text(details, "ID"),
                          text(details, "Node"),
                          text(details, "NodeID"),
                          text(details, "NodeAddress"),
                          member_or(details, "PassingWeight", 1),
                          member_or(details, "WarningWeight", 1),
                          member_or(details, "EnableTagOverride", false)};
  if (agent.service_id.empty() || agent.node.empty()) return;
  agent.version = text(details, "Version");
  agent.service_name = text(details, "Service");
  read_agent_collections(details, agent);
  fields.agent = std::move(agent);
  const Json* checks = member(details, "Checks");
  if (checks == nullptr || !checks->is_array()) return;
  for (const Json& check : *checks) {
    std::string status = text(check, "Status");
    if (status != "passing" && status != "warning" && status != "critical") continue;
    fields.checks.push_back({text(check, "CheckID"), text(check, "Name"), std::move(status),
                             text(check, "Notes"), text(check, "Output"), text(check, "Type"),
                             member_or(check, "OfNode", false)});
  }
}

class PayloadReader {
 public:
  explicit PayloadReader(InstanceFields& fields) : fields_(fields) {}

  void read(const Json& payload) {
    const Json* metadata = &payload;
    for (const auto& item : payload.items()) {
      const std::string name = to_lower(item.key());
      if (name == "tags") add_tags(item.value());
      if (item.key() == "consul") read_agent_details(item.value(), fields_);
      if ((name == "metadata" || name == "meta") && item.value().is_object()) metadata = &item.value();
    }
    for (const auto& item : metadata->items()) {
      const bool is_tags = to_lower(item.key()) == "tags";
      if (is_tags && !fields_.agent) add_tags(item.value());  // in Consul, metadata never adds a tag
      if (item.key() == "@class" || !is_scalar(item.value()) || (is_tags && metadata == &payload)) continue;
      fields_.metadata[item.key()] = scalar_text(item.value());
    }
  }

 private:
  void add_tags(const Json& tags) {
    if (tags.is_string()) {
      for (const std::string_view tag : parts_of(tags.get_ref<const std::string&>(), ','))
        add_tag(std::string(tag));
    } else if (tags.is_array()) {
      for (const Json& tag : tags) {
        if (is_scalar(tag)) add_tag(scalar_text(tag));
      }
    }
  }

  void add_tag(std::string tag) {
    if (!tag.empty() && seen_.insert(tag).second) fields_.tags.push_back(std::move(tag));
  }

  InstanceFields& fields_;
  std::set<std::string> seen_;
};

}  // namespace

bool is_status_up(std::string_view status) {
  return status.empty() || to_upper(status) == "UP";
}

std::optional<InstanceFields> parse_instance_fields(std::string_view data) {
  const Result<Json> document = json::read_sorted(data, kFieldRules);
  if (!document || !document->is_object()) return std::nullopt;
  const Json& instance = *document;
  InstanceFields fields;
  const auto read = [&](const char* name, auto& field) {
    if (!read_member(instance, name, field)) fields.mistyped.insert(name);
  };
  read("name", fields.name);
  read("id", fields.id);
  read("address", fields.address);
  if (fields.address && fields.address->find(json::kReplacementCharacter) != std::string::npos) {
    fields.address.reset();  // it is not the address that was meant
    fields.mistyped.insert("address");
  }
  read("port", fields.port);
  read("sslPort", fields.ssl_port);
  read("registrationTimeUTC", fields.registered_at_ms);
  read("serviceType", fields.service_type);
  read("enabled", fields.enabled);
  read_member(instance, "disabledReason", fields.disabled_reason);
  if (const Json* spec = member(instance, "uriSpec")) {
    fields.uri_parts = uri_parts_of(*spec);
    if (!fields.uri_parts) fields.mistyped.insert("uriSpec");
  }
  const Json* payload = member(instance, "payload");
  if (payload != nullptr && payload->is_object()) PayloadReader(fields).read(*payload);
  return fields;
}

std::string instance_payload(std::string_view data) {
  const auto instance = json::read_or_null(data, {.broken_text = json::BrokenText::replace});
  const auto payload = instance.find("payload");
  return payload == instance.end() ? "null" : json::write(*payload);
}

}  // namespace paddock::services
