#include "client/program/agent/json.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "protocol/base/text.h"
#include "protocol/json/document.h"
#include "server/discovery/consul/query.h"

namespace paddock::agent {
namespace {

Refusal decode_failure(std::string_view reason, const Json* at = nullptr) {
  return {400, fmt::format("Request decode failed: {}", reason), at};
}

Refusal wrong_type(const Json* value, std::string_view name, std::string_view expected) {
  return decode_failure(fmt::format("the field \"{}\" must be {}", name, expected), value);
}

}  // namespace

Json parse_json(std::string_view text, json::BrokenText broken_text) {
  if (trim(text).empty()) throw decode_failure("EOF");
  Result<Json> document = json::read_sorted(text, {.broken_text = broken_text});
  if (!document) throw decode_failure(document.fault().message);
  return std::move(*document);
}

std::string dump(const Json& value) {
  return json::write(value);
}

bool is_blank(const Json& value) {
  if (value.is_structured()) return std::all_of(value.begin(), value.end(), is_blank);
  if (value.is_string()) return value.get_ref<const std::string&>().empty();
  if (value.is_boolean()) return !value.get<bool>();
  return value.is_null() || value.get<double>() == 0;
}

std::string field_name(std::string_view written) {
  std::string name = to_lower(written);
  std::erase(name, '_');
  return name;
}

Fields::Fields(const Json& object) : object_(&object) {
  if (object.is_null()) return;
  if (!object.is_object()) throw decode_failure("expected an object", &object);
  for (auto member = object.begin(); member != object.end(); ++member) {
    if (member->is_null()) continue;
    members_[field_name(member.key())] = {member.key(), &*member};
  }
}

const Json* Fields::take(std::string_view name) {
  const auto found = members_.find(name);
  return found == members_.end() || std::exchange(found->second.is_taken, true) ? nullptr
                                                                                : found->second.value;
}

const Json* Fields::peek(std::string_view name) const {
  const auto found = members_.find(name);
  return found == members_.end() ? nullptr : found->second.value;
}

std::string_view Fields::spelling(std::string_view name) const {
  const auto found = members_.find(name);
  return found == members_.end() ? name : std::string_view(found->second.spelling);
}

void Fields::require(bool condition, std::string_view name, std::string_view message) const {
  if (!condition) throw Refusal{400, std::string(message), peek(name) != nullptr ? peek(name) : object_};
}

std::string Fields::text_of(const Json& value, std::string_view name) {
  if (value.is_null()) return "";
  if (!value.is_string()) throw wrong_type(&value, name, "a string");
  return value.get_ref<const std::string&>();
}

std::string Fields::text(std::string_view name) {
  const Json* value = take(name);
  return value == nullptr ? "" : text_of(*value, spelling(name));
}

int64_t Fields::number(std::string_view name) {
  const Json* value = take(name);
  if (value == nullptr) return 0;
  if (!value->is_number_integer()) throw wrong_type(value, spelling(name), "a whole number");
  return value->get<int64_t>();
}

bool Fields::flag(std::string_view name) {
  const Json* value = take(name);
  if (value != nullptr && !value->is_boolean()) throw wrong_type(value, spelling(name), "true or false");
  return value != nullptr && value->get<bool>();
}

std::vector<const Json*> Fields::list(std::string_view name) {
  std::vector<const Json*> items;
  const Json* value = take(name);
  if (value == nullptr) return items;
  if (!value->is_array()) throw wrong_type(value, spelling(name), "a list");
  for (const Json& item : *value) items.push_back(&item);
  return items;
}

std::vector<std::string> Fields::texts(std::string_view name) {
  std::vector<std::string> items;
  for (const Json* item : list(name)) items.push_back(text_of(*item, name));
  return items;
}

std::map<std::string, const Json*> Fields::entries(std::string_view name) {
  std::map<std::string, const Json*> members;
  const Json* value = take(name);
  if (value == nullptr) return members;
  if (!value->is_object()) throw wrong_type(value, spelling(name), "an object");
  for (auto member = value->begin(); member != value->end(); ++member) members[member.key()] = &*member;
  return members;
}

int64_t Fields::duration_ms(std::string_view name) {
  const Json* value = take(name);
  if (value == nullptr) return 0;
  const std::string text =
      value->is_number() ? fmt::format("{:.0f}ns", value->get<double>()) : text_of(*value, spelling(name));
  if (text.empty()) return 0;
  const auto ms = catalog::parse_go_duration_ms(text);
  if (!ms) throw decode_failure("time: invalid duration " + text.substr(0, 100), value);
  return *ms;
}

void Fields::refuse(const std::vector<std::string_view>& names, std::string_view reason) {
  for (const std::string_view name : names) {
    const Json* value = take(name);
    if (value != nullptr && !is_blank(*value))
      throw Refusal{501, fmt::format("The field \"{}\" is not supported: {}", spelling(name), reason), value};
  }
}

std::vector<std::string> Fields::rest() const {
  std::vector<std::string> names;
  names.reserve(members_.size());
  for (const auto& member : members_) {
    if (!member.second.is_taken) names.push_back(member.second.spelling);
  }
  return names;
}

void Fields::refuse_unknown() const {
  for (const auto& [name, member] : members_) {
    if (!member.is_taken)
      throw decode_failure(fmt::format("json: unknown field \"{}\"", member.spelling), member.value);
  }
}

}  // namespace paddock::agent
