// The ids of data directories on a learner's link (rule "stale names"). Pure.
//
//   FOLLOWERINFO, OBSERVERINFO   LearnerInfo "PKDI" long     other servers ignore what follows LearnerInfo
//   packet type 1012             (long server, long id)...   only for a learner that has sent an id
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "protocol/base/ids.h"

namespace paddock::quorum {

// The directory that a leader has last synchronized for each server. 0: that server reported no id.
using DirectoryIds = std::map<ServerId, uint64_t>;

// The host handles this packet, so it is no PacketType.
inline constexpr int32_t kDirectoryIdsPacket = 1012;
inline constexpr size_t kMaxDirectoryIds = 1024;

std::string directory_id_suffix(uint64_t directory);
// 0 if the data has none.
uint64_t directory_id_in(std::string_view learner_info);

std::string encode_directory_ids(const DirectoryIds& directories);
// Empty if the data is malformed.
DirectoryIds decode_directory_ids(std::string_view data);

}  // namespace paddock::quorum
