// The selectors that a Filter may use on each of Consul's lists, and the values that they stand for. They
// include those of features that Paddock lacks, such as the service mesh, which are always empty. Any thread.
// Pure.
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "protocol/base/result.h"
#include "protocol/services/agent_details.h"

namespace paddock::catalog {

// The kind of the entries of a list.
enum class FilterSchema : uint8_t { node, service, check, catalog_entry, health_entry, member };

// One entry of a list. The caller sets the members that its schema has, and owns what they point to. A null
// map is empty.
struct FilterEntry {
  using Texts = std::span<const std::string>;
  using TextMap = std::map<std::string, std::string>;
  using AddressMap = std::map<std::string, services::TaggedAddress>;
  using List = std::vector<FilterEntry>;

  std::string_view node;
  std::string_view node_id;
  std::string_view node_address;
  std::string_view datacenter;
  const TextMap* node_addresses = nullptr;
  const TextMap* node_meta = nullptr;

  std::string_view service;
  std::string_view service_id;
  std::string_view address;
  int64_t port = 0;
  Texts tags;
  const TextMap* meta = nullptr;  // or the tags of a member
  const AddressMap* addresses = nullptr;
  int64_t passing_weight = 0;
  int64_t warning_weight = 0;
  bool enables_tag_override = false;
  const List* checks = nullptr;

  std::string_view check_id;
  std::string_view check_name;
  std::string_view check_type;
  std::string_view status;
  std::string_view notes;
  std::string_view output;

  int64_t member_status = 0;
};

struct Selector {
  template <class Value>
  using Of = Value FilterEntry::*;  // null: the value is always empty, 0 or false
  using Text = Of<std::string_view>;
  using Number = Of<int64_t>;
  using Flag = Of<bool>;
  using Texts = Of<FilterEntry::Texts>;
  using TextMap = Of<const FilterEntry::TextMap*>;
  using AddressMap = Of<const FilterEntry::AddressMap*>;
  using List = Of<const FilterEntry::List*>;
  using Field = std::variant<Text, Number, Flag, Texts, TextMap, AddressMap, List>;
  using Parent = std::variant<std::monostate, TextMap, AddressMap, List>;

  Field field;
  // The map or list whose elements have the field. An element of a TextMap is itself the value.
  Parent parent = {};
  std::string key = {};  // in that map
};

// `names`: the parts of a selector; not empty. The fault lists the valid names.
Result<Selector> find_selector(FilterSchema schema, const std::vector<std::string>& names);

}  // namespace paddock::catalog
