// What the black-box tests cannot show: rights, and what stands in users' text.
#include "server/admin/http_commands.h"

#include <catch2/catch.hpp>

#include "server/admin/json_text.h"

using namespace paddock;
using namespace paddock::admin;

namespace {

struct Asked {
  replica::ServerStatus status;
  Sources::Access access = Sources::Access::granted;
  int64_t trace_mask = 306;
  int64_t shed = 0;

  Asked() { status.serving = true; }

  http::Response ask(const std::string& method, const std::string& path, const std::string& body = "",
                     const std::string& login = "digest a:b") {
    Sources sources;
    sources.server = [this] { return status; };
    sources.access = [this](const std::string&, const std::string&) { return access; };
    sources.shed_connections = [this](int64_t percentage) { return shed = percentage; };
    sources.watches = [] { return replica::WatchList{{"/a\"\n", SessionId{5}}, {"/a\"\n", SessionId{6}}}; };
    HttpCommands commands("/commands", "3.9.5", sources, trace_mask);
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
  asked.access = Sources::Access::unproved;
  CHECK(asked.ask("POST", "/commands/shed", body).status == 401);
  asked.access = Sources::Access::refused;
  CHECK(asked.ask("POST", "/commands/shed", body).status == 403);
  CHECK(asked.shed == 0);
  asked.access = Sources::Access::granted;
  CHECK(asked.ask("GET", "/commands/shed", body).status == 405);
  CHECK(asked.ask("POST", "/commands/shed", body).status == 200);
  CHECK(asked.shed == 20);
  for (const char* wrong :
       {"", "[]", "{", "{\"percentage\": -1}", "{\"percentage\": \"5\"}", "{\"percentage\": 1e99}"}) {
    INFO(wrong);
    CHECK(asked.ask("POST", "/commands/shed", wrong).status == 400);
  }
}

TEST_CASE("paths are keys, whatever users write into them") {
  Asked asked;
  const Json answer = Json::parse(asked.ask("GET", "/commands/wchp").body);
  CHECK(answer["path_to_session_ids"]["/a\"\n"] == Json::array({5, 6}));
}
