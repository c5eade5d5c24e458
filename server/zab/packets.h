// The learner channel's packets, encoded (docs/protocol/quorum.md section 5).
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "protocol/base/bytes.h"
#include "protocol/base/bytes_pool.h"
#include "protocol/base/ids.h"
#include "protocol/quorum/records.h"

namespace paddock::zab {

using quorum::PacketType;

// `authinfo` is an encoded vector of identities; empty for null.
Bytes encode_packet(PacketType type, Zxid zxid, const quorum::Buffer& data = {},
                    std::string_view authinfo = {});
// The same, for the packets that every write needs.
Bytes encode_packet(BytesPool& pool, PacketType type, Zxid zxid, std::string_view data,
                    std::string_view authinfo = {});
// Where the data of an encoded packet begins.
inline constexpr size_t kPacketDataOffset = 16;

// A server that may have lost a promise takes a leader's history under a second id, below this number (rule
// "forgotten promises"). Java's leaders count what comes under a voter's id, even from a learner that calls
// itself an observer. No configuration names these ids, and those that Java gives to learners without a name
// begin at -1.
inline constexpr int64_t kRecoveringIds = -(int64_t{1} << 32);
inline ServerId recovering_id(ServerId self) {
  return ServerId{kRecoveringIds - self.value};
}
inline bool is_recovering(ServerId id) {
  return id.value < kRecoveringIds;
}
// The other id of a recovering server.
inline ServerId usual_id(ServerId recovering) {
  return ServerId{kRecoveringIds - recovering.value};
}

// FOLLOWERINFO, or OBSERVERINFO of a server that does not vote.
Bytes encode_learner_info(ServerId self, bool votes, uint32_t accepted_epoch, int64_t config_version,
                          int32_t protocol);
// `account`: an encoded one, of the leader's history (account.h).
Bytes encode_leader_info(uint32_t epoch, std::string_view account = {},
                         int32_t protocol = quorum::kProtocolPaddock);
// COMMIT, or INFORM if there is a transaction; with a leader, of a reconfiguration, the forms that activate
// it.
Bytes encode_commit(Zxid zxid, const Bytes& txn, std::optional<ServerId> leader);
// `current_epoch` -1: this epoch was promised before.
Bytes encode_ack_epoch(Zxid position, int32_t current_epoch);

// What ACKEPOCH and LEADERINFO carry; nothing if the data is too short.
std::optional<int32_t> decode_int(const quorum::Buffer& data);
// What stands behind that in LEADERINFO; empty from a leader that says nothing of its history.
std::string_view behind_int(const quorum::Buffer& data);
// The leader that COMMITANDACTIVATE and INFORMANDACTIVATE name, in front of everything else.
std::optional<ServerId> decode_leader(const quorum::Buffer& data);

inline Bytes own_bytes(const quorum::Buffer& data) {
  return Bytes(data.str());
}

}  // namespace paddock::zab
