// What the scrubber reports about corruption and its repair.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace paddock::store {

// `startup`: any file that was found corrupt when the server started.
enum class StoredPart : uint8_t { checkpoint, log, metadata, history, startup };
inline constexpr std::array<std::string_view, 5> kStoredPartNames = {"checkpoint", "log", "metadata",
                                                                     "history", "startup"};

inline std::string_view name_of(StoredPart part) {
  return kStoredPartNames.at(static_cast<size_t>(part));
}

struct ScrubEvent {
  enum class Kind : uint8_t { scrubbed, corrupt, repaired, repair_failed };
  Kind kind = Kind::scrubbed;
  StoredPart part = StoredPart::checkpoint;
  std::string reason = {};  // names the file
};

// The file SCRUB keeps it across restarts. Times are Unix times, and 0 means never.
struct ScrubRecord {
  int64_t scrubbed_ms = 0;  // the end of the last complete scrub
  int64_t repaired_ms = 0;
  int64_t repairs = 0;
  StoredPart repaired = StoredPart::checkpoint;  // by the last repair

  friend bool operator==(const ScrubRecord&, const ScrubRecord&) = default;
};

struct ScrubStatus {
  ScrubRecord record;
  int64_t scrubs = 0;  // completed since the start
  bool is_running = false;
  uint64_t bytes = 0;                 // of files and memory, verified by the running or the last scrub
  std::optional<StoredPart> corrupt;  // and not repaired yet
  bool is_repair_failing = false;
};

}  // namespace paddock::store
