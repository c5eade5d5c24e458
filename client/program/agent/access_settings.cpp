#include "client/program/agent/access_settings.h"

#include <array>

#include "protocol/base/text.h"

namespace paddock::agent {
namespace {

constexpr const char* kAclEnabled = "acl.enabled";
constexpr const char* kAclPolicy = "acl.default_policy";
// The forms of Consul before 1.4. Naming the datacenter enables ACLs.
constexpr const char* kLegacyAclDatacenter = "acl_datacenter";
constexpr const char* kLegacyAclPolicy = "acl_default_policy";

// Each of these restricts the API unless it is false or empty. Those for gRPC and for the servers' own
// protocol do not concern the API.
constexpr std::array kApiRestrictions = {
    "verify_incoming",           "verify_incoming_https",       "tls.defaults.verify_incoming",
    "tls.https.verify_incoming", "http_config.block_endpoints", "http_config.allow_write_http_from"};

const Json* find_setting(const Json& document, std::string_view name) {
  const Json* value = &document;
  for (const std::string_view part : split(name, '.')) {
    if (value == nullptr || !value->is_object()) return nullptr;
    value = Fields(*value).peek(field_name(part));
  }
  return value;
}

// Consul also takes a flag in quotes.
bool is_turned_on(const Json* value) {
  if (value == nullptr || is_blank(*value)) return false;
  return !value->is_string() || to_lower(value->get_ref<const std::string&>()) != "false";
}

}  // namespace

void AccessSettings::add(const Json& document) {
  const auto take = [&](const char* name) {
    const Json* value = find_setting(document, name);
    if (value != nullptr && !(value->is_array() && value->empty())) values_[name] = value;
  };
  for (const char* name : {kAclEnabled, kAclPolicy, kLegacyAclDatacenter, kLegacyAclPolicy}) take(name);
  for (const char* name : kApiRestrictions) take(name);
}

const Json* AccessSettings::value_of(const std::string& name) const {
  const auto found = values_.find(name);
  return found == values_.end() ? nullptr : found->second;
}

std::vector<AccessSettings::Setting> AccessSettings::restrictions() const {
  std::vector<Setting> found;
  const char* const enabling = values_.contains(kAclEnabled) ? kAclEnabled : kLegacyAclDatacenter;
  const char* const policy_name = values_.contains(kAclPolicy) ? kAclPolicy : kLegacyAclPolicy;
  const Json* policy = value_of(policy_name);
  if (is_turned_on(value_of(enabling)) && is_turned_on(policy) && *policy != "allow")
    found.push_back({policy_name, policy});
  for (const char* name : kApiRestrictions) {
    if (is_turned_on(value_of(name))) found.push_back({name, value_of(name)});
  }
  return found;
}

}  // namespace paddock::agent
