#include "server/admin/session_reports.h"

#include <catch2/catch.hpp>
#include <string>
#include <vector>

#include "tests/support/views/fake_server_view.h"

namespace paddock::admin {
namespace {

struct ServerWithSessions : FakeServerView {
  void connect(uint64_t id, int64_t session, int64_t expires_ms) {
    Connection& connection = connection_list.emplace_back();
    connection.status.id = ConnectionId{id};
    connection.status.session = SessionId{session};
    connection.remote = "/10.0.0.7:" + std::to_string(id);
    connection.status.user = "x509:CN=web";
    if (expires_ms > 0) connection.certificate = {"CN=web", "CN=ca", expires_ms};
  }
  Json sessions(const std::string& key, const std::string& value) const {
    http::Target asked;
    asked.parameters.emplace_back(key, value);
    return report_sessions(*this, asked, {}, ConnectionId{1})();
  }
  std::optional<zookeeper::Watcher> largest_watcher() const override { return watcher; }

  std::optional<zookeeper::Watcher> watcher;
};

}  // namespace

TEST_CASE("a long list of sessions comes in pages that a client accepts, with each session once") {
  constexpr int64_t kSessions = 10'000;
  ServerWithSessions server;
  for (int64_t id = kSessions; id > 0; --id) server.connect(static_cast<uint64_t>(id), id, id);
  std::vector<int64_t> listed;
  int pages = 0;
  for (Json from = 0; !from.is_null(); ++pages) {
    Json page = server.sessions("from", from.dump());
    CHECK(json_text(page).size() < 0xfffff);
    for (const Json& session : page["sessions"]) listed.push_back(session["session"]);
    from = page["next"];
  }
  CHECK(pages > 1);
  CHECK(std::ssize(listed) == kSessions);
  CHECK(std::ranges::adjacent_find(listed, std::greater_equal()) == listed.end());
}

TEST_CASE("the first certificate to expire is that of another connection with a session") {
  ServerWithSessions server;
  server.connect(1, 11, 100);
  server.connect(2, 0, 200);
  server.connect(3, 13, 0);
  CHECK(server.sessions("first_to_expire", "true")["sessions"].empty());
  server.connect(4, 14, 500);
  server.connect(5, 15, 400);
  CHECK(server.sessions("first_to_expire", "true")["sessions"].dump() ==
        R"([{"session":15,"address":"10.0.0.7:5","user":"x509:CN=web",)"
        R"("certificate":{"subject":"CN=web","issuer":"CN=ca","expires_ms":400}}])");
}

TEST_CASE("sessions are not listed for a restricted caller, or from an invalid position") {
  ServerWithSessions server;
  server.connect(2, 12, 100);
  CHECK(server.sessions("from", "-1").contains("error"));
  server.is_restricted = true;
  CHECK_THAT(server.sessions("from", "0").dump(), Catch::Contains("error") && !Catch::Contains("web"));
}

TEST_CASE("the session with the most watches is listed alone") {
  ServerWithSessions server;
  server.connect(2, 12, 0);
  server.connect(3, 13, 0);
  CHECK(server.sessions("most_watches", "true")["sessions"].empty());
  server.watcher = {ConnectionId{3}, 5000};
  const Json listed = server.sessions("most_watches", "true")["sessions"];
  REQUIRE(listed.size() == 1);
  CHECK(listed[0]["address"] == "10.0.0.7:3");
}

}  // namespace paddock::admin
