// The stored format of etcd's state: the paths and the data of the znodes below the reserved root.
// docs/internals/etcd.md describes it. All functions are pure.
//
//   /paddock-etcd                                     Header
//   /paddock-etcd/<generation>/log/<bucket>/<name>    a put (an encoded KeyValue) or a Tombstone
//   /paddock-etcd/<generation>/leases/<id>            LeaseRecord
//   /paddock-etcd/<generation>/auth/...               owned by an Extension
//
// Only the generation that the header names is visible. Any folder may be missing.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/etcd/messages.h"
#include "server/etcd/key_range.h"
#include "server/etcd/members/roster.h"
#include "znode/state.h"

namespace paddock::etcd {

// The place of a change in the history: its revision, and its number among the changes of that revision.
// A read "at" a position sees exactly the changes with a lower one.
using Position = int64_t;
inline constexpr int kSubBits = 16;
inline constexpr int64_t kMaxSub = (int64_t{1} << kSubBits) - 1;
inline constexpr int64_t kMaxRevision = (INT64_MAX >> kSubBits) - 2;
inline constexpr Position kNever = INT64_MAX;

// Requires: 0 <= revision <= kMaxRevision + 1 and 0 <= sub <= kMaxSub.
constexpr Position position_of(int64_t revision, int64_t sub = 0) {
  return revision << kSubBits | sub;
}
constexpr int64_t revision_of(Position position) {
  return position >> kSubBits;
}
// Where a read sees the state of `revision`.
constexpr Position end_of(int64_t revision) {
  return position_of(revision + 1);
}
// Buckets bound the work of a slice of a rebuild, and keep the 32-bit cversion of a folder from wrapping.
constexpr int64_t bucket_of(Position position) {
  return revision_of(position) >> 12;
}

inline constexpr uint32_t kLayoutVersion = 1;

// Who raised an alarm. The numbers are stored. An earlier version stores no cause, and drops the causes when
// it writes the header, so an alarm without one counts as a client's and stays until a client clears it.
enum class AlarmCause : uint8_t {
  client = 0,
  quota = 1,   // the leader, because a write would have exceeded the quota
  memory = 2,  // the member itself, because it is near its memory limit
};

struct Alarm : AlarmMember {
  AlarmCause cause = AlarmCause::client;
};

// When a revision floor took effect: the time before which `paddock etcd restore --at` cannot go back.
struct FloorStamp {
  int64_t revision = 0;  // the floor. The stamp has no meaning for a header with another one
  int64_t zxid = 0;
  int64_t time_ms = 0;
};

// What a server has announced besides its first client URL. A leader of an earlier version drops it whenever
// it writes the header.
struct MemberDetails {
  std::string name{};
  std::vector<std::string> further_client_urls{};
  friend bool operator==(const MemberDetails&, const MemberDetails&) = default;
};

// A period after a restore in which nobody can join the queue of a lock, because the holders are not known.
struct LockDelay {
  int64_t since_ms = 0;  // wall clock
  int64_t length_ms = 0;

  // A clock that is far behind that of the restore must not block locks for long.
  bool covers(WallTime now) const { return now.ms > since_ms - length_ms && now.ms < since_ms + length_ms; }
};

struct Header {
  uint32_t layout_version = kLayoutVersion;
  uint64_t cluster_id = 0;
  int64_t generation = 1;
  int64_t compact_revision = 0;  // 0: never compacted
  int64_t revision_floor = 1;    // the current revision is this or that of the newest log node
  int64_t lease_clock_ms = 0;    // see LeaseRecord
  std::vector<Alarm> alarms{};   // at most one of each member and type
  std::map<int64_t, std::string> client_urls{};       // by server id
  FloorStamp floor_stamp{};                           // earlier versions drop it
  std::map<int64_t, MemberDetails> member_details{};  // for the ids of `client_urls`
  LockDelay lock_delay{};                             // earlier versions drop it
  Roster roster{};                                    // earlier versions drop it

  // The name and client URLs of a server. Both are empty if it has announced nothing.
  Member announced(int64_t server) const;
  // `member.id` is a server id. A member without client URLs is removed.
  void announce(const Member& member);
  bool has_alarm(AlarmType type) const;
  bool has_memory_alarm() const;
};
std::string encode_header(const Header& header);
// Nothing if the bytes are malformed, inconsistent, or of a later layout.
std::optional<Header> decode_header(std::string_view data);

// Deletes the keys that exist at its position: those of `lease` if that is not 0, and else those of `range`.
struct Tombstone {
  KeyRange range{};
  int64_t lease = 0;
};
std::string encode_tombstone(const Tombstone& tombstone);
// Nothing if the data is a put or malformed. The views point into `data`.
std::optional<Tombstone> decode_tombstone(std::string_view data);
// The data of a put is encode(KeyValue). Returns nothing unless it begins with a key that is not empty.
std::optional<KeyValue> decode_put(std::string_view data);

struct LeaseRecord {
  int64_t ttl_s = 0;
  // When it ends, on the clock of Header::lease_clock_ms. Only long leases use it (lease_table.h).
  int64_t expires_ms = 0;
  bool is_final = false;  // a restore has ended its renewals. Earlier versions ignore this
};
inline constexpr int64_t kMinLeaseTtlS = 2;
inline constexpr int64_t kMaxLeaseTtlS = 9'000'000'000;
std::string encode_lease(const LeaseRecord& record);
std::optional<LeaseRecord> decode_lease(std::string_view data);

// The paths of one generation.
class Paths {
 public:
  explicit Paths(int64_t generation = 1);

  const std::string& generation() const { return generation_; }
  const std::string& log() const { return log_; }
  const std::string& leases() const { return leases_; }
  const std::string& auth() const { return auth_; }
  std::string bucket(int64_t bucket) const;
  std::string change(Position position) const;
  std::string lease(int64_t id) const;

 private:
  std::string generation_;
  std::string log_;
  std::string leases_;
  std::string auth_;
};

// Each takes the last component of a path, and accepts only the spelling that Paths produces.
std::optional<int64_t> parse_bucket(std::string_view name);
std::optional<Position> parse_change(std::string_view name);
std::optional<int64_t> parse_lease(std::string_view name);

// Nothing if the state has no reserved root, or its header cannot be read.
std::optional<Header> read_header(const znode::State& state);
// The current revision, without an index. It is 1 for a state without a readable header.
int64_t current_revision(const znode::State& state);

}  // namespace paddock::etcd
