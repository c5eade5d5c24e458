#include <fmt/format.h>

#include <catch2/catch.hpp>
#include <numeric>

#include "protocol/etcd/codec.h"
#include "test_client.h"

namespace paddock::etcd::port::test {
namespace {

using Catch::Matchers::Contains;
using Catch::Matchers::EndsWith;
using Catch::Matchers::StartsWith;

struct Http1Pair : SessionUnderTest {
  Http1Pair() : SessionUnderTest(make_http1_session) {}

  std::string send(std::string_view bytes) {
    session->receive(bytes);
    return produce();
  }
};

std::string post(std::string_view path, std::string_view body) {
  return fmt::format("POST /v3/{} HTTP/1.1\r\nHost: test\r\nAuthorization: t\r\nContent-Length: {}\r\n\r\n{}",
                     path, body.size(), body);
}

std::string chunk(std::string_view text) {
  return fmt::format("{:x}\r\n{}\r\n", text.size(), text);
}

TEST_CASE("pipelined gateway requests are answered in order") {
  Http1Pair pair;
  for (const char byte : post("kv/put", R"({"key":"YQ=="})") + post("lease/revoke", ""))
    CHECK(pair.send({&byte, 1}).empty());
  REQUIRE(pair.events.size() == 1);
  CHECK(pair.events[0].message == etcd::encode(etcd::PutRequest{.key = "a"}));
  CHECK(pair.events[0].token == "t");
  pair.outbox.reply(pair.events[0].call, etcd::encode(etcd::PutResponse{}));
  CHECK(pair.produce() ==
        "HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nContent-Length: 13\r\n\r\n{\"header\":{}}");
  pair.outbox.finish(pair.events.at(1).call, etcd::Error::lease_not_found);
  CHECK_THAT(pair.produce(), StartsWith("HTTP/1.1 404") &&
                                 EndsWith(R"("code":5,"message":"etcdserver: requested lease not found"})"));
  CHECK_FALSE(pair.session->is_finished());
}

TEST_CASE("a gateway stream sends each message as a chunk while its request is still open") {
  Http1Pair pair;
  CHECK(pair.send("POST /v3/watch HTTP/1.1\r\nTransfer-Encoding: chunked\r\nExpect: 100-continue\r\n\r\n") ==
        "HTTP/1.1 100 Continue\r\n\r\n");
  pair.send(chunk(R"({"create_request":{}} {"progress_)") + chunk(R"(request":{}})"));
  CHECK(pair.count(Kind::message) == 2);
  const etcd::CallId call = pair.events[0].call;
  pair.outbox.send(call, etcd::encode(etcd::WatchResponse{.created = true}));
  pair.outbox.send(call, "");
  CHECK_THAT(pair.produce(), Contains("Transfer-Encoding: chunked") &&
                                 EndsWith(chunk("{\"result\":{\"header\":{},\"created\":true}}\n") +
                                          chunk("{\"result\":{}}\n")));
  CHECK(pair.send(chunk("nonsense")) ==
        chunk("{\"error\":{\"code\":3,\"message\":\"invalid JSON at byte 2\"}}\n") + "0\r\n\r\n");
  CHECK(pair.count(Kind::cancel) == 1);
  CHECK(pair.session->is_finished());
}

// A watch whose service sends large revisions in parts, as far as the call's window allows.
struct LargeWatch : Http1Pair {
  static constexpr size_t kPartBytes = 64 << 10;

  LargeWatch() {
    send(post("watch", R"({"create_request":{}})"));
    call = events.at(0).call;
    outbox.send(call, "");
    produce();
    etcd::WatchResponse response;
    response.events.assign(2000, {.kv = {.key = "k", .value = value}});
    message = etcd::encode(response);
  }

  // The client reads nothing meanwhile. Returns false if the window is closed.
  bool send_part() {
    if (outbox.room(call) == 0) return false;
    std::string part = message.substr(offset, kPartBytes);
    const size_t begin = std::exchange(offset, (offset + part.size()) % message.size());
    begin == 0 ? outbox.begin_message(call, message.size(), std::move(part))
               : outbox.continue_message(call, std::move(part));
    for (etcd::CallOutput& output : std::exchange(outbox.outputs(), {}))
      connection.deliver(*session, std::move(output));
    collect_events();
    return true;
  }

  // Returns the chunks that a client gets while the current message is completed.
  std::vector<std::string> finish_message() {
    std::string bytes;
    do {
      bytes += produce();
      REQUIRE(send_part());
    } while (offset != 0);
    bytes += produce();
    std::vector<std::string> chunks;
    for (size_t at = 0; at < bytes.size();) {
      const size_t begin = bytes.find("\r\n", at) + 2;
      chunks.push_back(bytes.substr(begin, std::stoul(bytes.substr(at, begin - at), nullptr, 16)));
      at = begin + chunks.back().size() + 2;
    }
    return chunks;
  }

  const std::string value = std::string(1000, 'v');
  etcd::CallId call;
  std::string message;
  size_t offset = 0;
};

TEST_CASE("a message of a stream is one chunk at any size, and a client that does not read holds only one") {
  LargeWatch watch;
  const std::vector<std::string> first = watch.finish_message();
  REQUIRE(first.size() == 1);
  CHECK((first[0].starts_with("{\"result\":{") && first[0].ends_with("}]}}\n")));
  for (int parts = 0; parts < 100 && watch.send_part();) ++parts;
  CHECK(watch.shared.json_stream_bytes > first[0].size());
  CHECK(watch.shared.json_stream_bytes < first[0].size() + 2 * etcd::Outbox::kCallWindow);
  CHECK((watch.finish_message() == std::vector{first[0], first[0]}));
  CHECK(watch.shared.json_stream_bytes == 0);
  watch.send_part();
  watch.session.reset();
  CHECK(watch.shared.json_stream_bytes == 0);
}

TEST_CASE("a message leaves in several chunks only while other streams hold too much") {
  LargeWatch watch;
  const std::string whole = watch.finish_message().at(0);
  watch.shared.json_stream_bytes += watch.shared.limits.max_json_stream_bytes + 1;
  const std::vector<std::string> chunks = watch.finish_message();
  CHECK(chunks.size() > 1);
  CHECK((std::accumulate(chunks.begin(), chunks.end(), std::string()) == whole));
}

TEST_CASE("without free memory, a shared event is converted as its client reads") {
  LargeWatch watch;
  const std::string whole = watch.finish_message().at(0);
  watch.shared.memory->free_bytes = INT32_MIN;
  const size_t of_others = watch.shared.json_stream_bytes = 100 << 20;
  watch.outbox.send(watch.call, {}, Bytes(std::string(watch.message)));
  watch.connection.deliver(*watch.session, std::move(watch.outbox.outputs().back()));
  watch.outbox.outputs().clear();
  CHECK(watch.shared.json_stream_bytes - of_others < 32 << 10);
  const std::vector<std::string> chunks = watch.finish_message();
  CHECK((std::accumulate(chunks.begin(), chunks.end(), std::string()) == whole + whole));
}

TEST_CASE("a stream that ends inside a large message sends only its error") {
  LargeWatch watch;
  watch.send_part();
  watch.outbox.finish(watch.call, etcd::GrpcCode::unavailable, "stop");
  CHECK(watch.produce() == chunk("{\"error\":{\"code\":14,\"message\":\"stop\"}}\n") + "0\r\n\r\n");
}

TEST_CASE("a chunked request that arrives byte by byte is read whole") {
  Http1Pair pair;
  const std::string request = "POST /v3/kv/put HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n" +
                              chunk(R"({"key":"YQ=="})") + "0\r\n\r\n";
  for (const char byte : request) pair.send(std::string(1, byte));
  REQUIRE(pair.events.size() == 1);
  CHECK(pair.events[0].message == etcd::encode(etcd::PutRequest{.key = "a"}));

  // Without an earlier chunk, the parser holds less than a whole last chunk.
  Http1Pair empty;
  empty.send("POST /v3/kv/range HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n");
  CHECK(empty.send("\r").empty());
  empty.send("\n");
  CHECK(empty.events.size() == 1);
}

TEST_CASE("a response that fails halfway is cut off instead of looking complete") {
  Http1Pair pair;
  pair.send(post("kv/range", "{}"));
  pair.outbox.begin_message(pair.events.at(0).call, 100, etcd::encode(etcd::RangeResponse{}));
  pair.outbox.finish(pair.events[0].call, etcd::Error::compacted);
  CHECK_THAT(pair.produce(), EndsWith(chunk("{\"header\":{}")));
  CHECK(pair.session->is_finished());
}

TEST_CASE("bad HTTP requests get an error and never reach the service") {
  const auto [request, status, closes] = GENERATE(table<std::string, std::string, bool>({
      {post("kv/put", "{"), "400", false},
      {post("kv/nothing", "{}"), "404", false},
      {"GET /v3/kv/range HTTP/1.1\r\n\r\n", "501", false},
      {"POST /health HTTP/1.1\r\n\r\n", "405", false},
      {"POST /etcdserverpb.KV/Put HTTP/1.1\r\nContent-Type: application/grpc\r\n\r\n", "415", false},
      {"POST /v3/kv/put HTTP/1.1\r\nContent-Length: 999999999999\r\n\r\n", "429", true},
      {"POST /v3/kv/put HTTP/1.1\r\nContent-Length: -1\r\n\r\n", "400", true},
      {"POST /v3/kv/put HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n" + std::string(40'000, '0'), "431",
       true},
      {"GET / HTTP/1.1\r\nX: " + std::string(40'000, 'x'), "431", true},
      {"NOT HTTP\r\n\r\n", "400", true},
  }));
  Http1Pair pair;
  CHECK_THAT(pair.send(request), StartsWith("HTTP/1.1 " + status));
  CHECK(pair.session->is_finished() == closes);
  CHECK(pair.events.empty());
}

TEST_CASE("a request that stalls is timed out, and an idle connection is not") {
  Http1Pair head, body, idle;
  head.send("GET /ver");
  body.send("POST /v3/kv/put HTTP/1.1\r\nContent-Length: 9\r\n\r\n{");
  CHECK_THAT(idle.send("GET /version HTTP/1.1\r\n\r\n"), Contains(R"({"etcdserver":"3.)"));
  for (Http1Pair* pair : {&head, &body, &idle}) pair->pass_time(Limits{}.body_timeout_ms);
  CHECK_THAT(head.produce(), StartsWith("HTTP/1.1 408"));
  CHECK_THAT(body.produce(), StartsWith("HTTP/1.1 504"));
  CHECK(body.session->is_finished());
  CHECK(idle.produce().empty());
  CHECK_FALSE(idle.session->is_finished());
}

TEST_CASE("the probes of load balancers are answered") {
  const std::string line = GENERATE("OPTIONS / HTTP/1.0", "OPTIONS /health HTTP/1.1", "OPTIONS * HTTP/1.1",
                                    "OPTIONS /v3/kv/range HTTP/1.1", "GET http://etcd:2379/version HTTP/1.1");
  Http1Pair pair;
  CHECK_THAT(pair.send(line + "\r\n\r\n"), StartsWith("HTTP/1.1 200"));
}

TEST_CASE("a draining connection answers the next request of a busy client, and then closes") {
  Http1Pair busy, idle;
  const std::string request = post("kv/put", "{}");
  for (Http1Pair* pair : {&busy, &idle}) pair->session->drain();
  busy.send(request.substr(0, 10));
  for (Http1Pair* pair : {&busy, &idle}) pair->pass_time(500);
  CHECK(idle.session->is_finished());
  busy.send(request.substr(10));
  busy.outbox.reply(busy.events.at(0).call, etcd::encode(etcd::PutResponse{}));
  CHECK_THAT(busy.produce(), StartsWith("HTTP/1.1 200") && Contains("Connection: close"));
  CHECK(busy.session->is_finished());
}

TEST_CASE("the health pages report the service's verdict in etcd's words") {
  const auto [target, error, needs_leader, body] =
      GENERATE(table<std::string, etcd::Error, bool, std::string>({
          {"/health", etcd::Error::ok, true, R"({"health":"true","reason":""})"},
          {"/health", etcd::Error::no_leader, true, R"({"health":"false","reason":"RAFT NO LEADER"})"},
          {"/health?exclude=CORRUPT&serializable=true", etcd::Error::no_space, false, R"("ALARM NOSPACE"})"},
          {"/livez", etcd::Error::ok, false, "\r\nok\n"},
          {"/readyz", etcd::Error::no_leader, true, "[-]linearizable_read failed: etcdserver: no leader\n"},
          {"/readyz?exclude=linearizable_read&verbose", etcd::Error::ok, false, "[+]non_learner ok\nok\n"},
      }));
  Http1Pair pair;
  pair.send("GET " + target + " HTTP/1.0\r\n\r\n");
  CHECK(pair.events.at(0).method == etcd::Method::probe);
  CHECK(pair.events[0].require_leader == needs_leader);
  pair.outbox.finish(pair.events[0].call, error);
  CHECK_THAT(pair.produce(),
             StartsWith(error == etcd::Error::ok ? "HTTP/1.1 200" : "HTTP/1.1 503") && EndsWith(body));
  CHECK(pair.session->is_finished());
}

}  // namespace
}  // namespace paddock::etcd::port::test
