// What servers say to each other (docs/protocol/quorum.md): election notifications (section 3), the learner
// channel (section 5), the head of the election connection (section 2.1) and the parts of the snapshot stream
// (section 7.2).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "protocol/client/records.h"
#include "protocol/jute/types.h"

namespace paddock::quorum {

using jute::Buffer;
using jute::Text;
using jute::Vector;

enum class PacketType : int32_t {
  request = 1,
  proposal = 2,
  ack = 3,
  commit = 4,
  ping = 5,
  revalidate = 6,
  sync = 7,
  inform = 8,
  commit_and_activate = 9,
  new_leader = 10,
  follower_info = 11,
  up_to_date = 12,
  diff = 13,
  trunc = 14,
  snap = 15,
  observer_info = 16,
  leader_info = 17,
  ack_epoch = 18,
  inform_and_activate = 19,
  // Between Paddock servers alone; others pass them over.
  leave = 1001,      // LeaveRequest to the leader, and its LeaveAnswer
  hand_over = 1002,  // HandOver, the leader's last word to its learners
  ask_load = 1003,   // LoadQuestion, to the leader and to learners
  tell_load = 1004,  // LoadAnswer, back on the same link
  condition = 1010,  // Condition (condition.h), in both directions
  priority = 1011,   // PriorityNotice from the leader, PriorityReport to it (priority.h)
  // To a follower: the leader's log is durable up to the zxid (rule "follower commit").
  leader_ack = 1020,
};

// The learner channel is an unframed stream of these.
struct QuorumPacket {
  int32_t type = 0;  // PacketType
  int64_t zxid = 0;
  Buffer data;
  Vector<client::Id> authinfo = Vector<client::Id>::make_null();
  friend bool operator==(const QuorumPacket&, const QuorumPacket&) = default;
};

struct LearnerInfo {
  int64_t server_id = 0;
  std::optional<int32_t> protocol_version;
  std::optional<int64_t> config_version;  // absent from 3.4
  friend bool operator==(const LearnerInfo&, const LearnerInfo&) = default;
};
// What Java sends, and what a Paddock server sends so that its leader knows it.
inline constexpr int32_t kProtocolJava = 0x10000;
inline constexpr int32_t kProtocolPaddock = 0x10001;
// It also understands LeaderWord and kNoticeOfSilence, and stops answering clients when no word comes
// (server/zab/quorum_confirmation.h).
inline constexpr int32_t kProtocolBacked = 0x10002;
// It also follows member changes through etcd's API (paddock.etcd.memberChanges).
inline constexpr int32_t kProtocolMemberChanges = 0x10003;
// A flag in the int that a learner's ACK of NEWLEADER carries to a Paddock leader: it accepts leader_ack.
inline constexpr int32_t kHasFollowerCommit = 1;
// Another flag: after UPTODATE, a COMMIT also commits all earlier proposals.
inline constexpr int32_t kHasCumulativeCommit = 2;

// What PING and UPTODATE tell a learner that understands it. For others they carry no data.
struct LeaderWord {
  int64_t answers = 0;    // of this learner to PINGs, that have come
  int64_t backed_ms = 0;  // so long ago a quorum was following the leader
  // Whether a quorum that does not hear the leader's machine may leave it before syncLimit is over: all who
  // learn from it understand this word.
  bool may_be_left = false;
  friend bool operator==(const LeaderWord&, const LeaderWord&) = default;
};

// REQUEST's data: this head, then the request's body as the client sent it.
struct ForwardedHead {
  int64_t session_id = 0;
  int32_t cxid = 0;
  int32_t type = 0;
  friend bool operator==(const ForwardedHead&, const ForwardedHead&) = default;
};

// A learner is about to be stopped, or is not any more: it leaves no clients to itself either way.
struct LeaveRequest {
  bool leaves = false;
  friend bool operator==(const LeaveRequest&, const LeaveRequest&) = default;
};
struct LeaveAnswer {
  bool has_quorum = false;  // the others are one
  Vector<int64_t> away;     // voters that do not take part, or leave, too
  friend bool operator==(const LeaveAnswer&, const LeaveAnswer&) = default;
};
// Nothing that was asked of the leader is under way, and it carries out nothing more.
struct HandOver {
  int64_t next_leader = 0;
  friend bool operator==(const HandOver&, const HandOver&) = default;
};

// Asks what the clients of a server ask for. Each server passes the question on to its other links.
struct LoadQuestion {
  int64_t number = 0;  // the sender's, for this link
  Text parameters;     // of the HTTP command `top`, as a JSON object
  friend bool operator==(const LoadQuestion&, const LoadQuestion&) = default;
};
struct LoadAnswer {
  int64_t number = 0;  // of the question on this link
  int64_t server = 0;  // whose clients they are
  Text ranking;        // a JSON object
  friend bool operator==(const LoadAnswer&, const LoadAnswer&) = default;
};

// REVALIDATE to the leader, and one touch of a PING reply.
struct SessionTimeout {
  int64_t session_id = 0;
  int32_t timeout_ms = 0;
  friend bool operator==(const SessionTimeout&, const SessionTimeout&) = default;
};
// REVALIDATE's answer.
struct SessionValid {
  int64_t session_id = 0;
  bool valid = false;
  friend bool operator==(const SessionValid&, const SessionValid&) = default;
};

enum class PeerState : int32_t { looking = 0, following = 1, leading = 2, observing = 3 };

// Version of a notification that says besides: the sender follows this leader, and the leader's machine gives
// no sign any more. Servers of other kinds read it like any later version.
inline constexpr int32_t kNoticeOfSilence = 0x10002;

// An election notification of any of the three forms; owns its text because it outlives its frame.
struct Notification {
  PeerState state = PeerState::looking;
  ServerId leader;
  Zxid zxid;
  int64_t round = 0;
  int64_t peer_epoch = 0;
  int32_t version = 2;  // 0: the 28- and 40-byte forms, which carry no configuration; or kNoticeOfSilence
  std::string config;
  std::string extension = {};  // what stands behind that: nobody else's servers read it
  friend bool operator==(const Notification&, const Notification&) = default;
};

// `body` is one election message without its length.
Result<Notification> decode_notification(std::string_view body);
// The 44+n form, framed.
std::string encode_notification(const Notification& notification);

// First bytes of an election connection.
struct ElectionHello {
  ServerId server;
  std::string address;  // host:port, several joined by '|'; empty in the bare form of 3.4
  friend bool operator==(const ElectionHello&, const ElectionHello&) = default;
};
inline constexpr int64_t kHelloV1 = -65536;
inline constexpr int64_t kHelloV2 = -65535;

// One write, as Java's receivers need it.
std::string encode_hello(const ElectionHello& hello);
// Nothing yet: more bytes are needed. `consumed` is what the hello took.
Result<std::optional<ElectionHello>> decode_hello(std::string_view bytes, size_t& consumed);

// Limits of section 2 and 5.
inline constexpr int32_t kMaxElectionMessage = 524288;
inline constexpr int32_t kMaxHelloAddress = 2048;

// The snapshot stream, and the middle of a snapshot file, is Vector<SessionTimeout>, Vector<SnapshotAcl>,
// then SnapshotNodes, a parent before its children, until the path "/"; the root's path is "".
struct SnapshotAcl {
  int64_t id = 0;
  Vector<client::Acl> acl;
  friend bool operator==(const SnapshotAcl&, const SnapshotAcl&) = default;
};
struct SnapshotNode {
  Text path;
  Buffer data;
  int64_t acl_id = client::kOpenAclId;
  client::StatPersisted stat;
  friend bool operator==(const SnapshotNode&, const SnapshotNode&) = default;
};
inline constexpr std::string_view kSnapshotEnd = "/";
// The closing ustring of the stream.
inline constexpr std::string_view kSnapshotSignature = "BenWasHere";

}  // namespace paddock::quorum
