#include "server/config/settings/port_conflicts.h"

#include <algorithm>

#include "protocol/base/host_port.h"
#include "server/config/settings/port_list.h"

namespace paddock {
namespace {

bool share_a_socket(const Port& first, const Port& second) {
  const auto address = [](const Port& port) { return port.host == "localhost" ? "127.0.0.1" : port.host; };
  return first.number > 0 && first.number == second.number &&
         (address(first) == address(second) || is_wildcard_host(first.host) || is_wildcard_host(second.host));
}

std::string conflict_name(const Port& port) {
  return port.setting == "server.N" ? fmt::format("this server's {} port", port.name) : port.setting;
}

}  // namespace

Status check_port_conflicts(const config::Config& config, const Settings& settings,
                            std::vector<std::string>& ignored) {
  std::vector<Port> ports = ports_of(settings);
  // If two ports share a number, the error names the later one. The observer master's opens last, and
  // the etcd port shares its number with none.
  std::stable_partition(ports.begin(), ports.end(), [](const Port& port) {
    return port.name != "observer_master" && !port.name.starts_with("etcd");
  });
  for (auto later = ports.begin(); later != ports.end(); ++later) {
    for (auto earlier = ports.begin(); earlier != later; ++earlier) {
      if (!share_a_socket(*earlier, *later)) continue;
      if (later->audience == Port::Audience::optional) {
        // A server either leads or is an observer master, so these two can share a number.
        if (later->name == "observer_master" && earlier->name == "quorum") continue;
        ignored.push_back(fmt::format("{}, because {} is already used as {}", later->setting, later->number,
                                      conflict_name(*earlier)));
        continue;
      }
      const auto property = config.properties.find(later->setting);
      return make_fault("{}{}: {} is already used as {}; each port needs a number of its own",
                        property == config.properties.end() ? "" : property->second.source + ": ",
                        conflict_name(*later), later->number, conflict_name(*earlier));
    }
  }
  return ok_status();
}

}  // namespace paddock
