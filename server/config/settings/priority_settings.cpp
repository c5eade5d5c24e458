#include "server/config/settings/priority_settings.h"

#include <map>

#include "protocol/base/text.h"

namespace paddock {
namespace {

constexpr const char* kPriorityKey = "paddock.leaderPriority";

Result<std::map<ServerId, int32_t>> parse_priorities(std::string_view text, ServerId self) {
  std::map<ServerId, int32_t> priorities;
  const std::vector<std::string_view> entries = parts_of(text, ',');
  for (const std::string_view entry : entries) {
    const std::vector<std::string_view> sides = split(entry, '=');
    std::optional<int64_t> server;
    if (sides.size() == 1 && entries.size() == 1) server = self.value;
    if (sides.size() == 2) server = parse_number(trim(sides.front()));
    const auto priority = parse_number(trim(sides.back()));
    if (!server || !priority || *priority < 0 || *priority > zab::PriorityOptions::kMax) {
      return make_fault("'{}' is not a priority from 0 to {}, or a list of ID=PRIORITY such as 1=10,2=5",
                        text, zab::PriorityOptions::kMax);
    }
    if (!priorities.emplace(ServerId{*server}, static_cast<int32_t>(*priority)).second)
      return make_fault("server {} is listed twice", *server);
  }
  return priorities;
}

// Null if the server can lead. A reconfiguration may change that, so none of these is an error.
const char* why_never_leader(const config::Config& config, ServerId server) {
  if (!config.membership.members.contains(server)) return "is not a member";
  if (config.membership.is_observer(server)) return "is an observer";
  return config.membership.members.at(server).weight == 0 ? "has weight 0" : nullptr;
}

}  // namespace

Result<zab::PriorityOptions> priority_options(const config::Config& config,
                                              std::vector<std::string>& ignored) {
  zab::PriorityOptions options;
  const auto delay_ms = config.number("paddock.leaderPriorityDelayMs");
  if (!delay_ms) return delay_ms.fault();
  options.delay_ms = static_cast<int32_t>(*delay_ms);
  const auto text = config.property(kPriorityKey);
  if (!text) return options;
  const ServerId self{config.server_id};
  const auto priorities = parse_priorities(*text, self);
  if (!priorities) return config.fault(kPriorityKey, priorities.fault().message);
  if (config.is_standalone()) {
    ignored.push_back(fmt::format("{} on a standalone server", kPriorityKey));
    return options;
  }
  for (const auto& [server, priority] : *priorities) {
    if (server == self) options.priority = priority;
    if (const char* why = why_never_leader(config, server))
      ignored.push_back(fmt::format("{} of server {}, which {}", kPriorityKey, server.value, why));
  }
  return options;
}

}  // namespace paddock
