// Quota texts and limits (docs/protocol/client.md section 13).
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "protocol/jute/types.h"

namespace paddock::znode {

// A parsed zookeeper_limits or zookeeper_stats text; -1: no limit.
struct QuotaText {
  int64_t count = -1;
  int64_t bytes = -1;
  int64_t count_hard_limit = -1;
  int64_t byte_hard_limit = -1;
  std::map<std::string, int64_t> others;  // keys we do not know, kept

  // Lenient, as StatsTrack: missing and empty values are -1.
  static QuotaText parse(std::string_view text);
  std::string to_text() const;
};

inline constexpr std::string_view kQuotaRoot = "/zookeeper/quota";
inline constexpr std::string_view kLimitsNode = "zookeeper_limits";
inline constexpr std::string_view kStatsNode = "zookeeper_stats";

// "/zookeeper/quota/a/b/<name>" -> "/a/b". Empty for other nodes and for a quota on the root, which ZooKeeper
// ignores.
std::string_view quota_target(std::string_view path, std::string_view name);
// The reverse.
std::string quota_node_path(std::string_view target, std::string_view name);

// Whether a client may write `data` to `path`. A limits or stats node needs a well-formed text, and cannot be
// for the root. ZooKeeper before 3.9.7 throws an exception when it uses another one.
bool is_valid_quota_write(std::string_view path, const jute::Buffer& data);

}  // namespace paddock::znode
