// The schema as tables that can be read at run time, for the JSON conversion. The tables are built once and
// never change, so all threads share them.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/etcd/methods.h"

namespace paddock::etcd {

enum class FieldKind : uint8_t { int64, uint64, uint32, boolean, enumeration, bytes, text, message };

struct MessageType;

struct FieldType {
  uint32_t number = 0;
  std::string_view name{};
  std::string camel_name{};  // which JSON input may use too
  FieldKind kind = FieldKind::int64;
  bool repeated = false;
  std::span<const std::string_view> enum_names{};  // indexed by value
  const MessageType& (*message)() = nullptr;       // a function, because transactions are recursive
};

struct MessageType {
  std::vector<FieldType> fields;
};

const MessageType& request_type(Method method);
const MessageType& response_type(Method method);

}  // namespace paddock::etcd
