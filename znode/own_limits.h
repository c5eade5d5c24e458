// The limits that Paddock has and ZooKeeper lacks, and the error code of each (docs/limits.md). A limit that
// only delays requests is not listed.
//
// Every stock client must survive these codes. Node's client crashes at a code that it does not know, the
// Java client before 3.7 throws an unchecked exception, and kazoo before 2.11 hangs. That rules out -125 and
// -127. The test `refusals` reads this list from the metrics, and fails if a limit has no row there.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

#include "protocol/base/error_code.h"

namespace paddock::znode {

enum class OwnLimit : uint8_t {
  memory,
  disk_reserve,
  watches,
  connection_watches,
  ephemerals,
  ephemeral_path_bytes,
  multi_operations,
  path_bytes,
  path_depth,
  sequence_numbers,
  acl_entries,
  transaction_bytes,
  response_bytes,
  multi_read_bytes,
  keeper_read_operations,
  history_queries,
  identities,
  auth_failures,
  sessions,
  connect_rate,
  event_bytes,
  count
};

struct LimitRule {
  OwnLimit limit;
  const char* key;               // in the log and the metrics; the setting, if there is one
  ErrorCode code;                // connection_loss: the connection is closed without a response
  ErrorCode keeper_code = code;  // for ClickHouse, which retries after a timeout
  const char* advice = nullptr;  // for the log, if no setting lifts the limit
};

inline constexpr auto kOwnLimits = std::to_array<LimitRule>({
    {OwnLimit::memory, "paddock.maxMemoryMiB", ErrorCode::system_error, ErrorCode::operation_timeout},
    {OwnLimit::disk_reserve, "paddock.diskReserveMiB", ErrorCode::system_error, ErrorCode::operation_timeout},
    {OwnLimit::watches, "paddock.maxWatches", ErrorCode::system_error, ErrorCode::operation_timeout},
    {OwnLimit::connection_watches, "paddock.maxWatchesPerConnection", ErrorCode::system_error,
     ErrorCode::operation_timeout},
    {OwnLimit::ephemerals, "paddock.maxEphemeralsPerSession", ErrorCode::system_error,
     ErrorCode::bad_arguments},
    {OwnLimit::ephemeral_path_bytes, "paddock.maxEphemeralPathBytesPerSession", ErrorCode::system_error,
     ErrorCode::bad_arguments},
    {OwnLimit::multi_operations, "paddock.maxMultiOperations", ErrorCode::bad_arguments},
    {OwnLimit::path_bytes, "paddock.maxPathBytes", ErrorCode::bad_arguments},
    {OwnLimit::path_depth, "paddock.maxPathDepth", ErrorCode::bad_arguments},
    {OwnLimit::sequence_numbers, "sequence_numbers", ErrorCode::bad_arguments, ErrorCode::bad_arguments,
     "the parent of an ephemeral sequential node has no sequence numbers left; `paddock health` names it; "
     "stop its clients, then delete it and create it again; see docs/limits.md#sequence-numbers"},
    {OwnLimit::acl_entries, "paddock.maxAclEntries", ErrorCode::invalid_acl},
    {OwnLimit::transaction_bytes, "jute.maxbuffer", ErrorCode::bad_arguments},
    {OwnLimit::response_bytes, "paddock.maxAnswerBytes", ErrorCode::marshalling_error},
    {OwnLimit::multi_read_bytes, "multiRead.maxResponseBytes", ErrorCode::connection_loss},
    {OwnLimit::keeper_read_operations, "paddock.keeperExtensions", ErrorCode::bad_arguments},
    {OwnLimit::history_queries, "history_queries", ErrorCode::system_error},
    {OwnLimit::identities, "paddock.maxIdentitiesPerConnection", ErrorCode::auth_failed},
    {OwnLimit::auth_failures, "paddock.maxAuthFailuresPerMinute", ErrorCode::auth_failed},
    {OwnLimit::sessions, "paddock.maxSessions", ErrorCode::connection_loss},
    {OwnLimit::connect_rate, "paddock.maxConnectsPerSecond", ErrorCode::connection_loss},
    {OwnLimit::event_bytes, "paddock.maxEventBytes", ErrorCode::connection_loss},
});

static_assert(
    [] {
      for (size_t i = 0; i < kOwnLimits.size(); ++i) {
        const LimitRule& rule = kOwnLimits[i];
        if (rule.limit != static_cast<OwnLimit>(i)) return false;
        if (rule.code == ErrorCode::throttled_op || rule.code == ErrorCode::quota_exceeded) return false;
      }
      return kOwnLimits.size() == static_cast<size_t>(OwnLimit::count);
    }(),
    "each limit needs its row, in the order of the enum, with a code that all clients know");

constexpr const LimitRule& rule_of(OwnLimit limit) {
  return kOwnLimits[static_cast<size_t>(limit)];
}

struct ExceededLimit {
  OwnLimit limit = OwnLimit::memory;
  int64_t value = 0;  // of the limit, in the unit of its setting
};

}  // namespace paddock::znode
