// The findings about isolation and readers, which protect data only if every server enforces them.
#include <algorithm>
#include <string>
#include <tuple>

#include "protocol/reports/rules.h"

namespace paddock::reports {
namespace {

// Apache ZooKeeper and earlier releases report neither feature, and have neither.
bool has_known_settings(const ServerReport& report) {
  return report.source == ServerReport::Source::server && report.error.empty();
}

std::string peer_name(const ServerReport& report) {
  return report.id ? fmt::format("server {}", *report.id) : "another server";
}

std::string readers_of(const ServerReport& report) {
  return report.ports.isolation.readers > 0 ? report.ports.isolation.readers_checksum : "";
}

}  // namespace

void check_isolation_weaknesses(const ServerReport& report, const ServerFindings& out) {
  const IsolationReport& isolation = report.ports.isolation;
  if (!isolation.is_in_use()) return;
  const char* const feature = isolation.is_on ? "isolation" : "readers";
  if (isolation.skips_acl) {
    out.add(Condition::isolation_weakened, Severity::warning, "skipACL",
            fmt::format("has {}, but skipACL lets every other client read and change every node", feature),
            "Remove skipACL, and restart the server.");
  }
  if (isolation.has_open_root) {
    out.add(Condition::isolation_weakened, Severity::warning, "everyone may change /",
            fmt::format("has {}, but the ACL of / lets every client change it", feature),
            "Leave world:anyone only the permission to read, as in `paddock setAcl / "
            "x509:CN=admin:cdrwa,world:anyone:r`.");
  }
  if (isolation.has_computable_passwords) {
    out.add(
        Condition::isolation_weakened, Severity::warning, "computable session passwords",
        fmt::format("has {}, but any client can compute a session's password and end that session", feature),
        "Set sessionSecretFile, without the line `zookeeper`; see docs/security.md#session-passwords.");
  }
}

void check_isolation(const ServerReport& report, const std::vector<ServerReport>& all,
                     const ServerFindings& out) {
  if (!has_known_settings(report)) return;
  const auto isolated =
      std::ranges::find_if(all, [](const ServerReport& other) { return other.ports.isolation.is_on; });
  if (isolated != all.end() && !report.ports.isolation.is_on) {
    out.add(Condition::isolation_differs, Severity::warning, "no isolation",
            fmt::format("lacks the isolation that {} has, so applications can reach each other's nodes",
                        peer_name(*isolated)),
            "Give all servers this release and the same paddock.isolation, and restart them one at a time.");
  }
  // Nobody can tell which list is right, so the most common one is the reference.
  const auto rank = [&all](const ServerReport& one) {
    const auto agrees = [&one](const ServerReport& other) {
      return has_known_settings(other) && readers_of(other) == readers_of(one);
    };
    return std::tuple(has_known_settings(one), std::ranges::count_if(all, agrees),
                      one.ports.isolation.readers, readers_of(one));
  };
  const auto usual = std::ranges::max_element(all, {}, rank);
  if (usual == all.end() || readers_of(*usual) == readers_of(report)) return;
  out.add(Condition::readers_differ, Severity::warning, "other readers",
          fmt::format("has other readers than {}. A server that does not know a reader lets it write",
                      peer_name(*usual)),
          "Give all servers this release and the same lines paddock.reader.NAME, and reload them. With "
          "`paddock init`, run each server's install.sh.");
}

}  // namespace paddock::reports
