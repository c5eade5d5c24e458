#include "protocol/reports/duplicate_ids.h"

#include <fmt/format.h>

namespace paddock::reports {

void check_duplicate_ids(const PortsReport& ports, const ServerFindings& out) {
  for (const auto& [server, configured, refused] : ports.duplicate_ids) {
    out.add(Condition::duplicate_id, Severity::warning, fmt::format("two machines claim id {}", server),
            fmt::format("hears two machines that claim to be server {}. It admits the one at {}, and refuses "
                        "the one that calls from {}",
                        server, configured, refused),
            fmt::format("Stop the server at {} and erase its data, because it can split the ensemble during "
                        "an outage. If it is the right one, stop the other and correct server.{} or its DNS "
                        "record.",
                        refused, server));
  }
}

}  // namespace paddock::reports
