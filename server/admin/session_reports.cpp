#include "server/admin/session_reports.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "protocol/base/text.h"
#include "server/admin/certificate_json.h"
#include "server/admin/insight_reports.h"

namespace paddock::admin {
namespace {

// Well below the size of a response that a client accepts.
constexpr size_t kSessionPageBytes = 256 << 10;

Json session_object(const ServerView::Connection& connection) {
  return {{"session", connection.status.session.value},
          {"address", connection.remote.substr(connection.remote.starts_with('/') ? 1 : 0)},
          {"user", connection.status.user},
          {"certificate", certificate_json(connection.certificate, "expires_ms")}};
}

void keep_first_to_expire(std::vector<ServerView::Connection>& connections, ConnectionId own) {
  std::erase_if(connections, [own](const auto& each) { return !each.certificate || each.status.id == own; });
  if (connections.empty()) return;
  const auto expiry = [](const ServerView::Connection& each) { return each.certificate->expires_ms; };
  connections = {*std::ranges::min_element(connections, {}, expiry)};
}

}  // namespace

Report report_sessions(const ServerView& view, const http::Target& asked, const Caller& caller,
                       ConnectionId own) {
  if (!view.permits(caller, Permission::see_sessions) && !view.permits(caller, Permission::see_everything))
    return refusal_of("the users of sessions are shown only to administrators and readers");
  const auto from = parse_number(asked.parameter("from").value_or("0"));
  if (!from || *from < 0) return refusal_of("from must be the field next of an earlier reply");
  std::vector<ServerView::Connection> all = view.connections();
  if (asked.parameter("most_watches") == "true") {
    const std::optional<zookeeper::Watcher> largest = view.largest_watcher();
    std::erase_if(all, [&](const auto& each) { return !largest || each.status.id != largest->connection; });
  }
  return [connections = std::move(all), own, from = static_cast<uint64_t>(*from),
          only_first = asked.parameter("first_to_expire") == "true"] {
    std::vector<ServerView::Connection> listed;
    for (const ServerView::Connection& each : connections) {
      if (each.status.session.value != 0 && each.status.id.value >= from) listed.push_back(each);
    }
    if (only_first) keep_first_to_expire(listed, own);
    std::ranges::sort(listed, {}, [](const ServerView::Connection& each) { return each.status.id.value; });
    Json reply = {{"sessions", Json::array()}};
    size_t bytes = 0;
    for (const ServerView::Connection& each : listed) {
      if (bytes >= kSessionPageBytes) {
        reply["next"] = each.status.id.value;
        break;
      }
      Json session = session_object(each);
      bytes += json_text(session).size();
      reply["sessions"].push_back(std::move(session));
    }
    return reply;
  };
}

}  // namespace paddock::admin
