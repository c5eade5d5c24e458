// The data of PacketType::condition: what a Paddock server tells its leader and its learners about its tree
// and its disk (docs/protocol/quorum.md section 18).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "protocol/base/ids.h"

namespace paddock::quorum {

enum class TreeCondition : uint8_t { sound = 0, corrupt = 2 };

struct TreeDigest {
  Zxid zxid;
  uint64_t digest = 0;
  friend bool operator==(const TreeDigest&, const TreeDigest&) = default;
};

// The sender's part in the comparison of the trees (server/replica/guards/digest_comparison.h).
struct Comparison {
  bool is_wanted = false;            // by the sender or by one of its learners
  std::optional<Zxid> requested;     // the leader wants each server's digest at this zxid
  std::optional<TreeDigest> own;     // the sender's answer; later than `requested` if it had passed that zxid
  std::optional<TreeDigest> agreed;  // a quorum of voters has given this answer
  friend bool operator==(const Comparison&, const Comparison&) = default;
};

struct Condition {
  TreeCondition tree = TreeCondition::sound;
  bool is_tolerated = false;  // the sender serves this tree although it is not sound
  bool is_disk_low = false;   // the sender's free space is below its reserve
  bool wants_reply = false;
  Zxid found_at;                      // the sender's zxid when it found the tree wrong
  Zxid checked_at{-1};                // its zxid at the start of the last check that found its memory intact
  std::optional<ServerId> full_disk;  // it refuses writes that add data because of that server's disk
  Comparison comparison;

  bool is_healthy() const { return tree == TreeCondition::sound && !is_disk_low && !full_disk; }
  friend bool operator==(const Condition&, const Condition&) = default;
};

std::string encode_condition(const Condition& condition);
// Ignores bytes at the end, which a later version may add.
std::optional<Condition> decode_condition(std::string_view bytes);

}  // namespace paddock::quorum
