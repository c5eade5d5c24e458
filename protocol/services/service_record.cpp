#include "protocol/services/service_record.h"

#include <nlohmann/json.hpp>
#include <set>

#include "protocol/base/text.h"

namespace paddock::services {
namespace {

// Parsing and destruction are not recursive, but copying and dumping are. Nested values are never copied.
using Json = nlohmann::json;

// Null if the member is missing or null.
const Json* member(const Json& object, const char* name) {
  const auto found = object.find(name);
  return found == object.end() || found->is_null() ? nullptr : &*found;
}

const std::string* text_member(const Json& object, const char* name) {
  const Json* value = member(object, name);
  return value == nullptr ? nullptr : value->get_ptr<const std::string*>();
}

Result<uint16_t> port_member(const Json& object, const char* name) {
  const Json* value = member(object, name);
  if (value == nullptr) return uint16_t{0};
  if (!value->is_number_unsigned() || value->get<uint64_t>() > UINT16_MAX)
    return make_fault("its {} is not a number from 0 to 65535", name);
  return value->get<uint16_t>();
}

std::string scalar_text(const Json& value) {
  return value.is_string() ? value.get<std::string>() : value.dump();
}

bool is_scalar(const Json& value) {
  return value.is_primitive() && !value.is_null();
}

class PayloadReader {
 public:
  explicit PayloadReader(ServiceRecord& record) : record_(record) {}

  void read(const Json& payload) {
    const Json* metadata = &payload;
    for (const auto& item : payload.items()) {
      const std::string name = to_lower(item.key());
      if (name == "tags") add_tags(item.value());
      if ((name == "metadata" || name == "meta") && item.value().is_object()) metadata = &item.value();
    }
    for (const auto& item : metadata->items()) {
      const bool is_tags = to_lower(item.key()) == "tags";
      if (is_tags) add_tags(item.value());
      if (item.key() == "@class" || !is_scalar(item.value()) || (is_tags && metadata == &payload)) continue;
      record_.metadata[item.key()] = scalar_text(item.value());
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
    if (!tag.empty() && seen_.insert(tag).second) record_.tags.push_back(std::move(tag));
  }

  ServiceRecord& record_;
  std::set<std::string> seen_;
};

std::string_view without_brackets(std::string_view address) {
  const bool has_brackets = address.starts_with('[') && address.ends_with(']');
  return has_brackets ? address.substr(1, address.size() - 2) : address;
}

Status read_health(const Json& instance, ServiceRecord& record) {
  const Json* enabled = member(instance, "enabled");
  if (enabled != nullptr && !enabled->is_boolean()) return make_fault("its 'enabled' is not true or false");
  const auto status = record.metadata.find("instance_status");
  if (enabled != nullptr && !enabled->get<bool>()) {
    const std::string* reason = text_member(instance, "disabledReason");
    record.healthy = false;
    record.reason = reason != nullptr ? *reason : "the instance is disabled";
  } else if (status != record.metadata.end() && !status->second.empty() && to_upper(status->second) != "UP") {
    record.healthy = false;
    record.reason = "instance_status is " + status->second;
  }
  return ok_status();
}

}  // namespace

Result<ServiceRecord> parse_service_record(std::string_view data) {
  if (data.size() > kMaxRecordBytes) return make_fault("it has more than {} bytes", kMaxRecordBytes);
  const Json instance = Json::parse(data, nullptr, false);
  if (!instance.is_object()) return make_fault("it is not a JSON object");
  if (text_member(instance, "name") == nullptr || text_member(instance, "id") == nullptr)
    return make_fault("it has no name or no id");

  ServiceRecord record;
  if (const std::string* address = text_member(instance, "address"))
    record.address = without_brackets(trim(*address));
  if (record.address.empty()) return make_fault("it has no address");
  const auto port = port_member(instance, "port");
  const auto tls_port = port_member(instance, "sslPort");
  if (!port) return port.fault();
  if (*port == 0 && !tls_port) return tls_port.fault();
  record.port = *port != 0 ? *port : *tls_port;

  const Json* payload = member(instance, "payload");
  if (payload != nullptr && payload->is_object()) PayloadReader(record).read(*payload);
  if (const Status health = read_health(instance, record); !health) return health.fault();
  return record;
}

}  // namespace paddock::services
