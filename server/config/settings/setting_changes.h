// What an operator has changed in the configuration since this server read it: key by key, and whether a
// server that runs can take it over. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "server/config/config.h"

namespace paddock {

struct SettingChange {
  std::string key;
  std::string from;  // as it may be shown; empty: it was not set
  std::string to;    // likewise
  bool takes_effect = false;
  friend bool operator==(const SettingChange&, const SettingChange&) = default;
};

// By name. The members are left out where a reconfiguration may have written them.
std::vector<SettingChange> setting_changes(const config::Config& running, const config::Config& wanted);
// Takes over those that take effect: `running` is then what the server goes by.
void adopt_adjustable(config::Config& running, const config::Config& wanted);
// The other members, as `wanted` has them. Empty if a running server cannot apply their addresses: ids,
// roles, groups or weights differ, or the members are changed through the log.
std::vector<zab::Member> movable_members(const config::Config& running, const config::Config& wanted);
// Copies those members and their lines to `running`. Returns how many have changed.
int adopt_members(config::Config& running, const config::Config& wanted,
                  const std::vector<zab::Member>& members);
// A server that runs may change it.
bool is_adjustable(std::string_view key);

}  // namespace paddock
