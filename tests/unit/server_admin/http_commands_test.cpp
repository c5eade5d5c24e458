// What the black-box tests cannot show: rights, and what stands in users' text.
#include "server/admin/http_commands.h"

#include <catch2/catch.hpp>

#include "server/admin/json_text.h"

#include "tests/support/views/fake_server_view.h"

using namespace paddock;
using namespace paddock::admin;

namespace {

struct Asked : FakeServerView {
  int64_t trace_mask = 306;

  Asked() { status.serving = true; }

  http::Response ask(const std::string& method, const std::string& path, const std::string& body = "",
                     const std::string& login = "digest a:b") {
    watch_list = {{"/a\"\n", SessionId{5}}, {"/a\"\n", SessionId{6}}};
    HttpCommands commands("/commands", "3.9.5", *this, trace_mask);
    const http::Request request{method, {path}, login, "127.0.0.1", body};
    const auto make = commands.take(request);
    return make ? make() : http::Response{404, "", ""};
  }
};

}  // namespace

TEST_CASE("only paths below the url are commands") {
  Asked asked;
  CHECK(asked.ask("GET", "/commands/ruok").status == 200);
  CHECK(asked.ask("GET", "/commands")
            .body.find("<a href=\"/commands/configuration\">configuration</a>\n<br/>\n") !=
        std::string::npos);
  CHECK(asked.ask("GET", "/commandsx").status == 404);
  CHECK(asked.ask("GET", "/").status == 404);
}

TEST_CASE("a command that changes much is for those who have all rights") {
  Asked asked;
  const std::string body = "{\"percentage\": 20}";
  CHECK(asked.ask("POST", "/commands/shed", body, "").status == 401);
  asked.access = FakeServerView::Access::unauthenticated;
  CHECK(asked.ask("POST", "/commands/shed", body).status == 401);
  asked.access = FakeServerView::Access::refused;
  CHECK(asked.ask("POST", "/commands/shed", body).status == 403);
  CHECK(asked.shed == 0);
  asked.access = FakeServerView::Access::granted;
  CHECK(asked.ask("GET", "/commands/shed", body).status == 405);
  CHECK(asked.ask("POST", "/commands/shed", body).status == 200);
  CHECK(asked.shed == 20);
  for (const char* wrong :
       {"", "[]", "{", "{\"percentage\": -1}", "{\"percentage\": \"5\"}", "{\"percentage\": 1e99}"}) {
    INFO(wrong);
    CHECK(asked.ask("POST", "/commands/shed", wrong).status == 400);
  }
}

TEST_CASE("a server that serves no clients refuses a snapshot and a restore with 503") {
  Asked asked;
  asked.status.serving = false;
  for (const std::string name : {"snapshot", "snap"})
    CHECK(asked.ask("GET", "/commands/" + name).status == 503);
  for (const std::string name : {"restore", "rest", "restore_etcd", "restore_znodes"}) {
    const http::Response response = asked.ask("POST", "/commands/" + name);
    CHECK(response.status == 503);
    CHECK_THAT(response.body, Catch::Contains("not currently serving"));
  }
  CHECK(asked.ask("GET", "/commands/ruok").status == 200);
}

TEST_CASE("during a restore, only the shell's request for a snapshot is refused with 200") {
  Asked asked;
  asked.status.serving = false;
  const HttpCommands commands("/commands", "3.9.5", asked, asked.trace_mask);
  const http::Request shell{
      "GET", {"/commands/snapshot", {{"confirm", "true"}}}, "digest a:b", "127.0.0.1", ""};
  CHECK(commands.refuse(shell)().status == 503);
  asked.status.restoring = true;
  CHECK(commands.refuse(shell)().status == 200);
  CHECK(asked.ask("GET", "/commands/snapshot").status == 503);
}

TEST_CASE("a refusal has the headers that RFC 9110 requires") {
  Asked asked;
  CHECK(asked.ask("POST", "/commands/shed", "", "").headers.at(0).first == "WWW-Authenticate");
  CHECK(asked.ask("GET", "/commands/shed").headers == http::Headers{{"Allow", "POST"}});
}

TEST_CASE("all permissions on the root do not suffice for a snapshot or a restore of a protected tree") {
  Asked asked;
  asked.is_restricted = true;
  asked.is_reader = GENERATE(false, true);
  const http::Response refused = asked.ask("GET", "/commands/snapshot");
  CHECK(refused.status == 403);
  CHECK_THAT(refused.body, Catch::Contains("paddock.admin.trustRootAcl"));
  CHECK(asked.ask("POST", "/commands/restore").status == 403);
}

TEST_CASE("paths are keys, whatever users write into them") {
  Asked asked;
  const Json answer = Json::parse(asked.ask("GET", "/commands/wchp").body);
  CHECK(answer["path_to_session_ids"]["/a\"\n"] == Json::array({5, 6}));
}
