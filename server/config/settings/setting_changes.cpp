#include "server/config/settings/setting_changes.h"

#include <algorithm>
#include <utility>

#include "protocol/membership/membership_lines.h"
#include "server/config/settings/shown_settings.h"

namespace paddock {
namespace {

// -D options win over the file.
std::map<std::string, std::string> values_of(const config::Config& config) {
  std::map<std::string, std::string> values;
  for (const auto& [key, written] : config.written) values[key] = written.value;
  for (const auto& [key, property] : config.properties) values[key] = property.value;
  if (!config.reconfig_enabled && !config.has_member_changes()) return values;
  std::erase_if(values, [](const auto& entry) {
    return zab::MembershipLines::is_mine(entry.first) || entry.first == "dynamicConfigFile";
  });
  return values;
}

}  // namespace

bool is_adjustable(std::string_view key) {
  const config::KnownKey* const known = config::find_known_key(key);
  return (known != nullptr && known->effect == config::Effect::at_reload) ||
         key.starts_with("X509AuthenticationProvider.superUser.") || key.starts_with("paddock.reader.");
}

void adopt_adjustable(config::Config& running, const config::Config& wanted) {
  const auto adopt = [](auto& to, const auto& from) {
    std::erase_if(to, [](const auto& entry) { return is_adjustable(entry.first); });
    for (const auto& [key, value] : from) {
      if (is_adjustable(key)) to[key] = value;
    }
  };
  adopt(running.written, wanted.written);
  adopt(running.properties, wanted.properties);
}

std::vector<zab::Member> movable_members(const config::Config& running, const config::Config& wanted) {
  for (const config::Config* config : {&running, &wanted}) {
    if (config->is_standalone() || config->reconfig_enabled || config->has_member_changes()) return {};
  }
  const auto has_same_vote = [](const auto& a, const auto& b) {
    return a.first == b.first && a.second.observer == b.second.observer && a.second.group == b.second.group &&
           a.second.weight == b.second.weight;
  };
  if (running.server_id != wanted.server_id ||
      running.membership.hierarchical != wanted.membership.hierarchical ||
      !std::ranges::equal(running.membership.members, wanted.membership.members, has_same_vote))
    return {};
  std::vector<zab::Member> others;
  for (const auto& [id, member] : wanted.membership.members) {
    if (id.value != running.server_id) others.push_back(member);
  }
  return others;
}

int adopt_members(config::Config& running, const config::Config& wanted,
                  const std::vector<zab::Member>& members) {
  int changed = 0;
  for (const zab::Member& member : members) {
    if (std::exchange(running.membership.members.at(member.id), member) != member) ++changed;
    const auto line = wanted.written.find(fmt::format("server.{}", member.id.value));
    if (line != wanted.written.end()) running.written[line->first] = line->second;
  }
  return changed;
}

std::vector<SettingChange> setting_changes(const config::Config& running, const config::Config& wanted) {
  const auto before = values_of(running);
  const auto after = values_of(wanted);
  std::map<std::string, SettingChange> changes;
  for (const auto& [key, value] : before) {
    const auto found = after.find(key);
    if (found == after.end()) {
      changes[key] = {key, shown_value(key, value), "", is_adjustable(key)};
    } else if (found->second != value) {
      changes[key] = {key, shown_value(key, value), shown_value(key, found->second), is_adjustable(key)};
    }
  }
  for (const auto& [key, value] : after) {
    if (!before.contains(key)) changes[key] = {key, "", shown_value(key, value), is_adjustable(key)};
  }
  std::vector<SettingChange> sorted;
  sorted.reserve(changes.size());
  for (auto& [key, change] : changes) sorted.push_back(std::move(change));
  return sorted;
}

}  // namespace paddock
