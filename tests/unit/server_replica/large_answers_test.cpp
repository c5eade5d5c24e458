#include <catch2/catch.hpp>

#include "protocol/client/multi.h"
#include "server.h"

namespace paddock::replica {
using namespace testing;
using Outcome = LargeAnswer::Outcome;

namespace {

// A server whose clients are expected to take 200 bytes, and a parent whose children are a larger answer.
struct Crowded {
  Server server;

  Crowded() {
    server.options.answers.usual_bytes = 200;
    server.options.answers.max_bytes = 2000;
  }
  void make_children(size_t count) {
    Client maker = server.client();
    maker.create("/big");
    for (size_t i = 0; i < count; ++i) maker.create("/big/a-name-of-twenty-" + std::to_string(10 + i));
    server.persist();
  }
  Client back(const Client& client) {
    Client next = server.connection("10.0.0.7");
    next.ask_session(again(client));
    server.persist();
    CHECK(next.heard() == Heard{"session"});
    return next;
  }
  static void read_many(Client& client, int count) {
    std::string body;
    jute::Writer writer(body);
    for (int i = 0; i < count; ++i) {
      jute::encode(writer, client::MultiHeader{static_cast<int32_t>(OpCode::get_data), false, -1});
      jute::encode(writer, client::PathWatchRequest{"/big", false});
    }
    client::encode_multi_end(writer);
    client.send(OpCode::multi_read, body);
  }
  std::vector<LargeAnswer> remarks() const {
    std::vector<LargeAnswer> found;
    for (const zookeeper::Remark& remark : server.remarks()) {
      if (const auto* answer = std::get_if<LargeAnswer>(&remark)) found.push_back(*answer);
    }
    return found;
  }
};

}  // namespace

TEST_CASE("an answer that its client may not take is sent and remarked with path, size and limit") {
  Crowded crowded;
  crowded.make_children(10);
  Client client = crowded.server.client();
  client.children("/big");
  CHECK(client.heard() == Heard{"1 ok"});
  REQUIRE(crowded.remarks().size() == 1);
  const LargeAnswer remark = crowded.remarks().front();
  CHECK(remark.path == "/big");
  CHECK(remark.type == OpCode::get_children);
  CHECK(remark.bytes == client.replies().back().body.size() + 16);
  CHECK(remark.limit == 200);
  CHECK(remark.outcome == Outcome::sent);
  CHECK(remark.session == client.session());
  client.get("/big");
  CHECK(crowded.remarks().size() == 1);
}

TEST_CASE("a session gets a large answer however often it has lost its connection after one") {
  Crowded crowded;
  crowded.make_children(10);
  Client client = crowded.server.client();
  for (int i = 0; i < 4; ++i) {
    client.children("/big");
    CHECK(client.heard() == Heard{"1 ok"});
    client.disconnect();
    client = crowded.back(client);
  }
}

TEST_CASE("a multiRead may always be sixteen times of what a client usually takes") {
  Crowded crowded;
  crowded.server.options.answers.max_bytes = 5000;
  crowded.server.options.answers.multi_read_bytes = 0;
  crowded.make_children(0);
  Client client = crowded.server.client();
  Crowded::read_many(client, 30);
  CHECK(client.heard() == Heard{"1 ok"});
  Crowded::read_many(client, 45);
  CHECK(client.heard() == Heard{"closed"});
  CHECK(crowded.remarks().back().limit == 3200);
}

TEST_CASE("a multiRead is complete even if the maximum is below what a client usually takes") {
  Crowded crowded;
  crowded.server.options.answers.usual_bytes = 5000;
  crowded.make_children(0);
  Client client = crowded.server.client();
  Crowded::read_many(client, 45);
  REQUIRE(client.heard() == Heard{"1 ok"});
  jute::Reader reader(client.replies().back().body);
  std::vector<client::MultiResult> results;
  REQUIRE(client::decode_multi_results(reader, results));
  CHECK(results.size() == 45);
}

TEST_CASE("no answer is larger than the maximum, however it is asked for") {
  Crowded crowded;
  crowded.make_children(100);
  Client client = crowded.server.client();
  client.children("/big");
  CHECK(client.heard() == Heard{"1 -5"});
  CHECK(crowded.remarks().back().outcome == Outcome::above_maximum);
  CHECK(crowded.remarks().back().limit == 2000);

  // A multiRead gets no error, and earlier responses still arrive.
  client.set("/big", "x");
  Crowded::read_many(client, 1000);
  crowded.server.persist();
  CHECK(client.heard() == Heard{"2 ok", "closed"});
  CHECK(crowded.remarks().back().outcome == Outcome::closed);
  // It was not built as a whole before.
  CHECK(crowded.remarks().back().bytes < 2300);
}

}  // namespace paddock::replica
