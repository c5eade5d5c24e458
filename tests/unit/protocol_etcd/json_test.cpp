#include "protocol/etcd/json.h"

#include <catch2/catch.hpp>

#include "protocol/etcd/codec.h"

namespace paddock::etcd {
namespace {

std::string converted(Method method, std::string_view json) {
  const auto bytes = request_from_json(method, json);
  return bytes ? *bytes : "error: " + bytes.fault().message;
}

std::string to_json(Method method, std::string_view bytes, size_t part = std::string_view::npos) {
  ResponseToJson converter(method);
  std::string json;
  for (; !bytes.empty(); bytes.remove_prefix(std::min(part, bytes.size())))
    REQUIRE(converter.convert(bytes.substr(0, part), json));
  REQUIRE(converter.finish(json));
  return json;
}

TEST_CASE("JSON requests may use every spelling that etcd accepts") {
  const std::string expected = encode(RangeRequest{
      .key = "\xfb\xff", .range_end = "b", .limit = 100'000'000'000'000, .sort_order = SortOrder::descend});
  for (
      const char* json : {
          R"({"key":"+/8=","range_end":"Yg==","limit":"100000000000000","sort_order":"DESCEND"})",
          R"({"key":"-_8","rangeEnd":"Yg","limit":1e+14,"sortOrder":2})",
          R"({"x":{"key":[1,{"y":null}]},"key":"+/\n8=","range_end":"Yg==","Limit":3,"limit":100000000000000.0,"revision":null,"sort_order":2} rest)",
      }) {
    CHECK(converted(Method::range, json) == expected);
  }
  CHECK(converted(Method::range, " \r\n").empty());
  CHECK(converted(Method::lease_grant, R"({"ttl":5,"ID":"-9223372036854775808"})") ==
        encode(LeaseGrantRequest{0, INT64_MIN}));
}

TEST_CASE("broken characters in JSON requests are replaced, as in etcd") {
  CHECK(converted(Method::authenticate, "{\"name\":\"m\xfcller\",\"password\":\"\\ud83d\"}") ==
        converted(Method::authenticate, R"({"name":"m\ufffdller","password":"\ufffd"})"));
  CHECK(converted(Method::range, "{\"unknown\":\"\xff\",\"key\":\"YQ==\"}") ==
        encode(RangeRequest{.key = "a"}));
}

TEST_CASE("nested JSON requests get the right lengths") {
  for (const size_t size : {size_t{3}, size_t{300}, size_t{30'000}}) {
    const std::string value(size, '\0');
    TxnRequest inner;
    inner.success.push_back({PutRequest{.value = value}});
    TxnRequest txn;
    txn.failure.push_back({inner});
    txn.failure.push_back({RangeRequest{}});
    const std::string json = R"({"failure":[{"requestTxn":{"success":[{"request_put":{"value":")" +
                             std::string(size / 3 * 4, 'A') + R"("}}]}},{"request_range":{}}]})";
    CHECK(converted(Method::txn, json) == encode(txn));
  }
}

TEST_CASE("bad JSON gets an error that names the cause") {
  const auto [json, error] = GENERATE(table<std::string, std::string>({
      {R"({"key":"a b"})", R"(field "key": expected a base64 string)"},
      {R"({"key":5})", R"(field "key")"},
      {R"({"key":["YQ=="]})", R"(field "key")"},
      {R"({"limit":1.5})", "64-bit integer"},
      {R"({"limit":"9223372036854775808"})", "64-bit integer"},
      {R"({"limit":""})", "64-bit integer"},
      {R"({"keys_only":"true"})", "true or false"},
      {R"({"range_end":"","rangeEnd":""})", "duplicate field"},
      {R"({"key":)", "invalid JSON"},
      {"[]", "must be a JSON object"},
      {"null", "must be a JSON object"},
      {R"({"x":)" + std::string(100'000, '['), "nested too deeply"},
  }));
  CHECK_THAT(converted(Method::range, json), Catch::Matchers::Contains(error));
}

TEST_CASE("a response becomes the same JSON wherever it is cut") {
  const KeyValue kv{.key = "a", .create_revision = 2, .value = "\xff", .lease = -1};
  const std::string bytes =
      encode(RangeResponse{.header = {UINT64_MAX, 0, 5, 0}, .kvs = {kv, {}}, .more = true, .count = 300});
  for (size_t part = 1; part <= bytes.size(); ++part) {
    CHECK(
        to_json(Method::range, bytes, part) ==
        R"({"header":{"cluster_id":"18446744073709551615","revision":"5"},)"
        R"("kvs":[{"key":"YQ==","create_revision":"2","value":"/w==","lease":"-1"},{}],"more":true,"count":"300"})");
  }
}

TEST_CASE("responses name their enums and escape their text") {
  const WatchResponse response{.cancel_reason = "\"\n\xff", .events = {{EventType::del}, {EventType::put}}};
  CHECK(to_json(Method::watch, encode(response)) == R"({"header":{},"cancel_reason":"\"\n)"
                                                    "\xef\xbf\xbd"
                                                    R"(","events":[{"type":"DELETE","kv":{}},{"kv":{}}]})");
  CHECK(to_json(Method::hash_kv, encode(HashKvResponse{.hash = 7})) == R"({"header":{},"hash":7})");
  CHECK(to_json(Method::put, "") == "{}");
}

TEST_CASE("the splitter ignores braces in strings") {
  JsonSplitter splitter;
  CHECK(splitter.scan(R"( {"a":"}\)") == JsonSplitter::kIncomplete);
  CHECK(splitter.scan(R"("}\\","b":{}}{})") == 13);
  CHECK(splitter.scan("\n") == JsonSplitter::kIncomplete);
  CHECK_FALSE(splitter.is_inside_object());
  CHECK(splitter.scan(" x") == 2);
}

}  // namespace
}  // namespace paddock::etcd
