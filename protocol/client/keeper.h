// ClickHouse Keeper's extensions of the client protocol (docs/protocol/client.md, "Keeper's extensions"):
// feature flags, opcodes and records. Plain values as in records.h.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "protocol/base/error_code.h"
#include "protocol/client/opcode.h"
#include "protocol/client/records.h"
#include "protocol/jute/reader.h"

namespace paddock::client::keeper {

// --- Discovery

inline constexpr std::string_view kFlagsPath = "/keeper/feature_flags";
inline constexpr std::string_view kApiVersionPath = "/keeper/api_version";
inline constexpr std::string_view kApiVersion = "2";  // implies only read operations

// Flag n is the bit 0x8000 >> n. The node holds the two bytes in big-endian order.
using Flags = uint16_t;
inline constexpr Flags kAllFlags = 0xff70;
inline constexpr Flags kReadFlags = 0xc530;  // those that need no support from the leader
inline constexpr auto kFlagNames = std::to_array<std::string_view>(
    {"filtered_list", "multi_read", "check_not_exists", "create_if_not_exists", "remove_recursive",
     "multi_watches", "check_stat", "persistent_watches", "create_with_stats", "try_remove",
     "list_with_stat_and_data", "get_children_recursive", "create_ttl", "create_container",
     "max_request_size", "list_with_options"});

// ConnectRequest::protocol_version of clients whose headers have another layout.
inline constexpr int32_t kProtocolXid64 = 11;
inline constexpr int32_t kProtocolTracing = 12;

// --- Operations

inline constexpr OpCode kFilteredList{500};       // ListRequest without the last two fields
inline constexpr OpCode kCheckNotExists{501};     // CheckVersionRequest
inline constexpr OpCode kCreateIfNotExists{502};  // CreateRequest
inline constexpr OpCode kRemoveRecursive{503};    // SubtreeRequest
inline constexpr OpCode kCheckStat{504};          // CheckStatRequest
inline constexpr OpCode kTryRemove{505};          // DeleteRequest
inline constexpr OpCode kListWithData{506};       // ListRequest
inline constexpr OpCode kListRecursive{507};      // SubtreeRequest
// Between Paddock servers only: a multi that may contain the writes above. Its transaction is a multi.
inline constexpr OpCode kExtendedMulti{-1002};

constexpr bool is_extension(OpCode type) {
  return type >= kFilteredList && type <= kListRecursive;
}
constexpr bool is_extended_write(OpCode type) {
  return type >= kCheckNotExists && type <= kTryRemove;
}

enum class ListFilter : uint8_t { all = 0, not_ephemeral = 1, ephemeral = 2 };
struct ListRequest {
  Text path;
  bool watch = false;
  uint8_t filter = 0;  // ListFilter
  std::optional<bool> with_stat;
  std::optional<bool> with_data;
};

struct SubtreeRequest {
  Text path;
  int32_t max_nodes = 0;  // unsigned on the wire
};

struct CheckStatRequest {
  Text path;
  int32_t version = 0;
  Stat stat;  // -1 matches any value
};

// `err`, or its substitute if ClickHouse has no name for it.
ErrorCode known_error(ErrorCode err);

// --- multi and multiRead

struct Operation {
  OpCode type = OpCode::error;
  std::string_view record;  // complete, and a view of the request
};

// The record of such an operation at the start of `bytes`. Nothing: it is malformed, or has no place in a
// multi or a multiRead.
std::optional<std::string_view> record_of(OpCode type, std::string_view bytes);

// Iterates over the operations of a request without allocating.
class Operations {
 public:
  enum class Of : uint8_t { multi, multi_read };
  Operations(Of kind, std::string_view body) : kind_(kind), rest_(body) {}

  // Nothing at the closing header, and at the first operation that is malformed or of the other kind.
  std::optional<Operation> next();
  // next() has reached the closing header.
  bool is_complete() const { return is_complete_; }

 private:
  Of kind_;
  std::string_view rest_;
  bool is_complete_ = false;
};

// The body of a multi with this one operation.
std::string as_multi(const Operation& operation);

}  // namespace paddock::client::keeper
