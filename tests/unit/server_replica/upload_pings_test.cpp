// Pings that are stuck after a large request while it arrives (server/zookeeper/requests/keep_alive.h).
#include <catch2/catch.hpp>
#include <string>

#include "server.h"

namespace paddock::replica {
using namespace testing;

namespace {

struct UploadingClient : Server {
  UploadingClient() {
    sender.create("/value");
    persist();
    sender.heard();
  }
  void idle(int64_t ms) {
    for (; ms > 0; ms -= 50) {
      pass(50);
      persist();
    }
  }
  void upload_part() {
    replica().client_backlog(sender.connection(), true, false, now());
    idle(50);
  }
  // Parts of a request arrive until the server has sent so many unrequested ping responses.
  void upload_slowly(size_t responses) {
    for (size_t heard = 0, steps = 0; heard < responses; heard += sender.heard().size()) {
      REQUIRE(++steps < 1000);
      upload_part();
    }
  }
  void complete_upload() { sender.set("/value", std::string(100'000, 'x')); }
  Heard settle() {
    persist();
    idle(500);
    return sender.heard();
  }

  Client sender = client();
};

}  // namespace

TEST_CASE("a ping that directly follows a slow upload has had its response, and the next one gets its own") {
  UploadingClient server;
  const size_t responses = GENERATE(1, 2);
  server.upload_slowly(responses);
  server.complete_upload();
  SECTION("the pings arrive with the upload") {}
  SECTION("the response to the upload is quicker") {
    server.persist();
  }
  SECTION("the host reads them ahead") {
    server.replica().client_backlog_pings(server.sender.connection(), static_cast<int32_t>(responses),
                                          server.now());
  }
  for (size_t i = 0; i < responses; ++i) server.sender.ping();
  CHECK(server.settle() == Heard{"2 ok"});
  server.sender.ping();
  CHECK(server.settle() == Heard{"-2 ok"});
}

TEST_CASE("after a slow upload, the pings that exceed the unrequested responses are answered") {
  UploadingClient server;
  server.upload_slowly(1);
  server.complete_upload();
  server.sender.ping();
  server.sender.get("/");
  server.sender.ping();
  CHECK(server.settle() == Heard{"2 ok", "3 ok", "-2 ok"});
}

TEST_CASE("a client that is idle after a slow upload gets the response to its first ping") {
  UploadingClient server;
  server.upload_slowly(GENERATE(1, 2));
  server.complete_upload();
  CHECK(server.settle() == Heard{"2 ok"});
  server.sender.ping();
  CHECK(server.sender.heard() == Heard{"-2 ok"});
}

TEST_CASE("a client that has accepted unrequested responses gets a response to the ping after its upload") {
  UploadingClient server;
  SECTION("there were more responses than pings") {
    server.upload_slowly(2);
  }
  SECTION("it has not sent a further ping in half of its timeout") {
    server.upload_slowly(1);
    for (int i = 0; i < 100; ++i) server.upload_part();
  }
  server.complete_upload();
  server.sender.ping();
  CHECK(server.settle() == Heard{"2 ok", "-2 ok"});
}

TEST_CASE("an unrequested response counts against no ping if the unread request was small") {
  UploadingClient server;
  server.upload_slowly(1);
  server.sender.get("/");
  server.sender.ping();
  CHECK(server.settle() == Heard{"2 ok", "-2 ok"});
}

}  // namespace paddock::replica
