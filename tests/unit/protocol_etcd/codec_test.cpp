#include "protocol/etcd/codec.h"

#include <catch2/catch.hpp>

#include "protocol/etcd/call.h"

namespace paddock::etcd {
namespace {

using namespace std::string_literals;

std::string nested_transactions(int depth) {
  TxnRequest txn;
  for (int i = 0; i < depth; ++i) {
    TxnRequest outer;
    outer.success.push_back({std::move(txn)});
    txn = std::move(outer);
  }
  return encode(txn);
}

TEST_CASE("a message is encoded with etcd's field numbers and without zero values") {
  CHECK(encode(PutRequest{.key = "k", .value = "v", .lease = 300, .ignore_lease = true}) ==
        "\x0a\x01k\x12\x01v\x18\xac\x02\x30\x01");
  CHECK(encode(LeaseStatus{-1}) == "\x08\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01");
  CHECK(encode(Compare{.range_end = "z"}) == "\x82\x04\x01z");
  CHECK(encode(RangeRequest{}).empty());
  CHECK(encode(WatchRequest{WatchProgressRequest{}}) == "\x1a\x00"s);
}

TEST_CASE("a transaction is decoded as it was encoded") {
  TxnRequest txn;
  txn.compare.push_back(
      {.result = CompareResult::less, .target = CompareTarget::mod, .key = "a", .mod_revision = 7});
  txn.success.push_back({PutRequest{.key = "a", .value = "b"}});
  txn.failure.push_back({RangeRequest{.key = "a", .limit = -1}});
  txn.failure.emplace_back();
  const std::string bytes = encode(txn);
  CHECK(bytes.size() == encoded_size(txn));
  TxnRequest decoded;
  REQUIRE(decode(bytes, decoded) == Error::ok);
  CHECK(decoded.compare.at(0).mod_revision == 7);
  CHECK(std::get<PutRequest>(decoded.success.at(0).request).value == "b");
  CHECK(std::get<RangeRequest>(decoded.failure.at(0).request).limit == -1);
  CHECK(decoded.failure.at(1).request.index() == 0);
}

TEST_CASE("encoded key-values give the same response as their fields") {
  const KeyValue kv{.key = "k", .mod_revision = 2, .value = "v"};
  const std::string stored = encode(kv);
  std::string appended;
  append_kv(appended, kv);
  CHECK(appended.size() == appended_size(kv));
  const std::string expected = encode(RangeResponse{.kvs = {kv, kv}, .count = 2});
  CHECK(encode(RangeResponse{.kvs = {{.encoded = stored}}, .count = 2, .encoded_kvs = appended}) == expected);

  std::string watch = encode(WatchResponse{.watch_id = 3});
  append_event(watch, {.kv = kv});
  CHECK(watch == encode(WatchResponse{.watch_id = 3, .events = {{.kv = kv}}}));
}

TEST_CASE("unknown fields are skipped and filters may be packed") {
  const std::string bytes = "\x78\x05\x7d\x01\x02\x03\x04\x2a\x02\x01\x00\x28\x01\x0a\x01k"s;
  WatchCreateRequest create;
  REQUIRE(decode(bytes, create) == Error::ok);
  CHECK(create.key == "k");
  CHECK(create.filters == std::vector{WatchFilter::no_delete, WatchFilter::no_put, WatchFilter::no_delete});
}

TEST_CASE("malformed protobuf is an error") {
  for (const std::string& bytes :
       {"\x0a\x05k"s, " "s, "\x00\x00"s, "\x0f"s, "\x18" + std::string(11, '\xff')}) {
    PutRequest put;
    CHECK(decode(bytes, put) == Error::malformed_request);
  }
}

TEST_CASE("nesting and the number of elements are limited") {
  TxnRequest deep, too_deep, too_wide;
  CHECK(decode(nested_transactions(128), deep) == Error::ok);
  CHECK(decode(nested_transactions(kMaxNesting), too_deep) == Error::too_many_ops);
  std::string wide;
  for (size_t i = 0; i <= kMaxRequestElements; ++i) wide += "\x12\x00"s;
  CHECK(decode(wide, too_wide) == Error::too_many_ops);
}

TEST_CASE("every method is found by its paths") {
  for (size_t i = 0; i < static_cast<size_t>(Method::metrics); ++i) {
    const MethodInfo& info = info_of(static_cast<Method>(i));
    CHECK(method_of_grpc_path(info.grpc_path) == static_cast<Method>(i));
    if (!info.json_path.empty())
      CHECK(method_of_json_path("/v3beta/" + std::string(info.json_path)) == info.method);
  }
  CHECK(method_of_json_path("/v3/kv/lease/revoke") == Method::lease_revoke);
  CHECK_FALSE(method_of_json_path("/v3/"));
  CHECK_FALSE(method_of_grpc_path(""));
}

TEST_CASE("stalled connections together shrink the window of every call, until they end") {
  Outbox outbox(2 * (Outbox::kCallWindow - kConnectionDrainStep));
  const Bytes window(std::string(Outbox::kCallWindow, 'x'));
  for (uint64_t connection = 1; connection <= 4; ++connection) outbox.observe({.call = {connection, 1}});
  for (uint64_t connection = 1; connection <= 3; ++connection) outbox.send({connection, 1}, {}, window);
  CHECK(outbox.room({4, 1}) == Outbox::kSmallCallWindow);
  outbox.observe({.kind = CallEvent::Kind::disconnected, .call = {1, 0}});
  CHECK(outbox.room({4, 1}) == Outbox::kCallWindow);
}

TEST_CASE("stalled calls use up their own room and leave some to the others") {
  Outbox outbox;
  outbox.observe({.call = {1, 1}});
  const Bytes window(std::string(Outbox::kCallWindow, 'x'));
  for (uint32_t stream = 1; stream <= 40; ++stream) outbox.send({1, stream}, {}, window);
  CHECK(outbox.room({1, 1}) == 0);
  CHECK(outbox.room({1, 99}) == Outbox::kSmallCallWindow);
  outbox.observe({.kind = CallEvent::Kind::drained,
                  .call = {1, 1},
                  .call_bytes = window.size(),
                  .connection_bytes = 20 * window.size()});
  CHECK(outbox.room({1, 1}) == Outbox::kCallWindow);

  outbox.outputs().clear();
  outbox.observe({.kind = CallEvent::Kind::disconnected, .call = {1, 0}});
  outbox.reply({1, 1}, "late");
  CHECK(outbox.outputs().empty());
  CHECK(outbox.room({1, 1}) == 0);
}

}  // namespace
}  // namespace paddock::etcd
