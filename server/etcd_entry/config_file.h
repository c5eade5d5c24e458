// etcd's configuration file, in YAML or JSON. Pure.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/result.h"
#include "server/etcd_entry/flags.h"

namespace paddock::etcd_entry {

inline constexpr size_t kMaxConfigFileBytes = 64 << 10;

// `text` is UTF-8, and `file` is only for messages. A fault names the file and the line. As in etcd, unknown
// keys are accepted; they get a notice.
Result<Flags> parse_config_file(std::string_view text, const std::string& file,
                                std::vector<std::string>& notices);

}  // namespace paddock::etcd_entry
