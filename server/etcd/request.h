// Requests between their arrival and the leader: the decoded form, etcd's checks that need no state, and the
// encodings that servers exchange. Servers of neighbouring versions read these encodings, so the numbers here
// never change. All functions are pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "protocol/base/error_code.h"
#include "protocol/etcd/errors.h"
#include "protocol/etcd/messages.h"
#include "protocol/etcd/methods.h"

namespace paddock::etcd {

// The user of a request. Extension::identify() fills it and gives it a meaning.
struct Identity {
  std::string user{};
  uint64_t credential = 0;
  uint8_t state = 0;
};

// The views point into the encoded request.
using Request = std::variant<Empty, RangeRequest, PutRequest, DeleteRangeRequest, TxnRequest,
                             CompactionRequest, LeaseGrantRequest, LeaseStatus, LeaseTimeToLiveRequest,
                             AlarmRequest, MemberListRequest, ProbeRequest>;

// The request of a method that has none of these types becomes Empty.
[[nodiscard]] Error decode_request(Method method, std::string_view bytes, Request& request);
[[nodiscard]] Error validate(const Request& request, size_t max_txn_ops);

// Whether the leader must evaluate it.
bool is_write(Method method, const Request& request);
// Kubernetes writes a revision to this key before each compaction, and does not compact if that fails.
inline constexpr std::string_view kCompactorKey = "compact_rev_key";
// Whether its only write is a put of at most a number to kCompactorKey, without a lease.
bool is_compactor_put(const Request& request);
// Whether it is refused above the quota: a put, a transaction with a put in any branch, or a lease grant. The
// compactor's put is exempt.
bool adds_data(const Request& request);
// For a read: whether this server may answer without asking a quorum.
bool is_local_read(Method method, const Request& request);
// The first key that it names, for statistics; or nothing.
std::string_view first_key(const Request& request);

// The operations that a server can ask the leader to plan.
enum class Operation : uint8_t {
  // The body is the client's request.
  put = 1,
  delete_range = 2,
  txn = 3,
  compact = 4,
  lease_grant = 5,
  lease_revoke = 6,
  alarm = 7,
  // The servers' own requests.
  announce = 32,        // a Member with its client URL. Creates the root if it is missing
  renew = 33,           // numbers: lease ids
  expire = 34,          // numbers: one lease id
  sweep = 35,           // no body
  record_clock = 36,    // no body
  auto_compact = 37,    // numbers: one revision
  empty_revision = 38,  // no body
  own_alarm = 39,       // numbers: member id, AlarmCause, and 1 to raise NOSPACE or 0 to clear it
  // For members/member_planner.h. The body of the first four is the client's request.
  member_add = 200,
  member_promote = 201,
  member_remove = 202,
  member_update = 203,
  member_admit = 204,      // a MemberIdRequest: promotes a member that was added as a voter
  member_reconcile = 205,  // no body
};
inline bool is_member_operation(Operation operation) {
  return operation >= Operation::member_add && operation <= Operation::member_reconcile;
}
// This number and the higher ones belong to extensions.
inline constexpr uint8_t kFirstExtensionOperation = 64;

// Nothing if the method never writes, or the operation is not a client's.
std::optional<Operation> operation_of(Method method);
std::optional<Method> method_of(Operation operation);

struct Proposal {
  Operation operation = Operation::put;
  Identity identity{};
  std::string_view body{};
};
std::string encode_proposal(Operation operation, const Identity& identity, std::string_view body);
std::optional<Proposal> decode_proposal(std::string_view bytes);

// A question to the leader is numbers: one of these, and lease ids. The answer has one number for each id, or
// is empty if the leader is not ready.
enum class Question : uint8_t {
  renew = 1,      // the granted TTL in seconds; 0 for an unknown lease; kRenewalNeedsWrite
  remaining = 2,  // milliseconds; -1 for an unknown lease
};
inline constexpr int64_t kRenewalNeedsWrite = -1;

std::string encode_numbers(std::span<const int64_t> numbers);
// Ignores an incomplete number at the end.
std::vector<int64_t> decode_numbers(std::string_view bytes);

// The leader's refusal is logged as an error transaction, which can carry only ZooKeeper's codes. An error
// without a code of its own arrives as Error::malformed_request.
ErrorCode refusal_for(Error error);
Error error_of_refusal(ErrorCode code, Operation operation = Operation::put);
// The code of Error::not_leader: the leader is not ready, and the request may be submitted again.
inline constexpr ErrorCode kRefusalNotReady = ErrorCode::operation_timeout;

}  // namespace paddock::etcd
