// The settings that must be equal on all servers, as they are in force on one server, and their lines in
// `srvr more`. Anyone may read those lines, so they hold no user's name, and nothing against which a password
// could be guessed. port_report.h has the revocations and the readers. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace paddock::reports {

// A server's progress in `paddock init --new-ca`, as its certificate and its trusted CAs show it.
struct CaRound {
  std::string checksum{};  // of the names of the servers' CAs
  int64_t not_before = 0;  // of the newest of them, in Unix time
  int64_t number = 0;      // 1 to 3; a server with only one CA has 3
  friend bool operator==(const CaRound&, const CaRound&) = default;
};

struct SuperPasswordChecksums {
  std::string algorithm{};  // of superDigest; empty: there is no super password
  // One for each session secret, which is its key, by an id of that secret. Servers in consecutive steps of a
  // rotation share one.
  std::map<std::string, std::string> by_secret{};
  friend bool operator==(const SuperPasswordChecksums&, const SuperPasswordChecksums&) = default;
};

struct SharedSettings {
  int64_t max_buffer = 0;        // jute.maxbuffer
  std::string administrators{};  // a checksum of the super users' subjects and SASL names
  SuperPasswordChecksums super_password{};
  std::optional<CaRound> ca_round{};                 // nothing: the CAs are not those of `paddock init`
  std::map<std::string, std::string> trusted_cas{};  // a checksum for each store, such as "ssl.trustStore"
  friend bool operator==(const SharedSettings&, const SharedSettings&) = default;
};

// Requires: no string contains a tab or a line end.
std::string shared_settings_text(const SharedSettings& settings);
// Accepts any text. Returns nothing for the report of Apache ZooKeeper or an earlier release.
std::optional<SharedSettings> parse_shared_settings(std::string_view text);

}  // namespace paddock::reports
