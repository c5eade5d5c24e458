// Encodes and decodes the packets between a leader and its learners (docs/protocol/quorum.md section 5).
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "protocol/base/bytes_pool.h"
#include "protocol/quorum/records.h"

namespace paddock::zab {

using quorum::PacketType;
using quorum::QuorumPacket;

// `authinfo` is an encoded vector of identities, or empty for null.
Bytes encode_packet(PacketType type, Zxid zxid, const quorum::Buffer& data = {},
                    std::string_view authinfo = {});
// The same without an allocation, for the packets of every write.
Bytes encode_packet(BytesPool& pool, PacketType type, Zxid zxid, std::string_view data,
                    std::string_view authinfo = {});
inline constexpr size_t kPacketDataOffset = 16;

// A recovering server joins its leader under a second id (rule "forgotten promises"), because an Apache
// leader counts anything that arrives under a voter's id. Server 0 uses this id, and server 1 the next lower
// one. The ids that a leader assigns to anonymous learners start at -1.
inline constexpr int64_t kRecoveringIds = -(int64_t{1} << 32);
inline ServerId recovering_id(ServerId self) {
  const uint64_t wrapped = static_cast<uint64_t>(kRecoveringIds) - static_cast<uint64_t>(self.value);
  return ServerId{static_cast<int64_t>(wrapped)};
}
// For the highest 2^32 ids, the second id wraps around into the same range, so only the members show which
// of the two an id is. `is_member` is a predicate on a ServerId.
template <class IsMember>
bool is_recovering_among(ServerId id, const IsMember& is_member) {
  const bool may_have_wrapped = id.value > INT64_MAX + kRecoveringIds;
  return id.value <= kRecoveringIds || (may_have_wrapped && !is_member(id) && is_member(recovering_id(id)));
}
// The inverse of recovering_id().
inline ServerId usual_id(ServerId recovering) {
  return recovering_id(recovering);
}

// An unverified member observes under a third id, which no quorum counts (rule "one machine per vote"). The
// function is its own inverse.
inline constexpr int64_t kUnverifiedIds = -(int64_t{1} << 31);
inline ServerId unverified_id(ServerId self) {
  return ServerId{kUnverifiedIds - self.value};
}
inline bool is_unverified(ServerId id) {
  return id.value <= kUnverifiedIds && id.value > kRecoveringIds;
}
inline bool has_unverified_id(ServerId member) {
  return member.value >= 0 && member.value < -kUnverifiedIds;
}

// FOLLOWERINFO, or OBSERVERINFO unless the server `votes`.
Bytes encode_learner_info(ServerId self, bool votes, uint32_t accepted_epoch, int64_t config_version,
                          int32_t protocol);
// `summary` is the leader's encoded LogSummary.
Bytes encode_leader_info(uint32_t epoch, std::string_view summary = {},
                         int32_t protocol = quorum::kProtocolPaddock);
// `current_epoch` is -1 if the learner had accepted this epoch before. `summary` is its LogSummary.
Bytes encode_ack_epoch(Zxid position, int32_t current_epoch, std::string_view summary = {});
// The REQUEST of an empty multi. Its transaction begins with the same session id and cxid.
Bytes encode_empty_multi(int64_t session_id, int32_t cxid);
// COMMIT, or INFORM if `txn` is not empty. With a `leader`, their forms that activate a reconfiguration.
Bytes encode_commit(Zxid zxid, const Bytes& txn, std::optional<ServerId> leader);

// The first field of ACKEPOCH, LEADERINFO or ACK. Returns nullopt if the data is too short.
std::optional<int32_t> decode_int(const quorum::Buffer& data);
// The leader that COMMITANDACTIVATE or INFORMANDACTIVATE names. Returns nullopt if the data is too short.
std::optional<ServerId> decode_leader(const quorum::Buffer& data);
// The transaction of INFORMANDACTIVATE follows the leader's id.
inline constexpr size_t kLeaderIdBytes = 8;

}  // namespace paddock::zab
