// Keys: what the simulation's model does not cover.
#include <fmt/format.h>

#include "cluster.h"

namespace paddock::etcd::testing {
namespace {

RequestOp put_op(std::string_view key) {
  return {PutRequest{key, "v"}};
}

RequestOp txn_op(std::vector<RequestOp> success, std::vector<RequestOp> failure = {}) {
  return {TxnRequest{{}, std::move(success), std::move(failure)}};
}

size_t stored_bytes(Node& node) {
  return static_cast<size_t>(node.state().tree().data_bytes());
}

}  // namespace

TEST_CASE("invalid requests get etcd's errors and change nothing") {
  Cluster cluster;
  Node& node = cluster.follower();
  const auto txn = [&](std::vector<RequestOp> ops) -> Exchange& {
    return node.call(Method::txn, TxnRequest{{}, {}, std::move(ops)});
  };
  CHECK(node.call(Method::put, PutRequest{}).failed_with(Error::empty_key));
  CHECK(node.call(Method::put, PutRequest{.key = "a", .value = "v", .ignore_value = true})
            .failed_with(Error::value_provided));
  CHECK(node.call(Method::put, PutRequest{"a", std::string(1600 << 10, 'x')})
            .failed_with(Error::request_too_large));
  CHECK(node.call(Method::range, RangeRequest{.key = "a", .sort_order = SortOrder{7}})
            .failed_with(Error::invalid_sort_option));
  CHECK(node.call(Method::range, RangeRequest{.key = "a", .revision = INT64_MAX})
            .failed_with(Error::future_revision));
  CHECK(node.call(Method::lease_grant, LeaseGrantRequest{INT64_MAX}).failed_with(Error::lease_ttl_too_large));
  CHECK(txn({{}}).failed_with(Error::key_not_found));
  CHECK(txn(std::vector<RequestOp>(129, {RangeRequest{"a"}})).failed_with(Error::too_many_ops));
  CHECK(txn({txn_op(std::vector<RequestOp>(128, {RangeRequest{"a"}}))}).failed_with(Error::too_many_ops));
  CHECK(txn({put_op("a"), put_op("a")}).failed_with(Error::duplicate_key));
  CHECK(txn({put_op("b"), {DeleteRangeRequest{"a", "c"}}}).failed_with(Error::duplicate_key));
  CHECK(txn({txn_op({put_op("a")}), txn_op({}, {put_op("a")})}).failed_with(Error::duplicate_key));
  CHECK(txn({txn_op({put_op("a")}, {put_op("a")})}).response<TxnResponse>().succeeded);
  Exchange& malformed = node.open(Method::put, "\x0a\x05");
  cluster.run();
  CHECK(malformed.failed_with(Error::malformed_request));
  CHECK(node.store().revision() == 1);
}

TEST_CASE("a huge range is sent as its client reads, from one revision, and delays nobody") {
  const bool is_stream = GENERATE(false, true);
  Cluster cluster({.voters = 1});
  Node& node = cluster.leader();
  const std::string value(50'000, 'x');
  for (int i = 0; i < 100; ++i) node.put(fmt::format("k{:03}", i), value);
  Exchange& range =
      node.open(is_stream ? Method::range_stream : Method::range, encode(RangeRequest{"k", "l"}));
  range.is_stalled = true;
  cluster.run();
  CHECK_FALSE(range.is_over);
  CHECK(range.unread < Outbox::kCallWindow + 2 * value.size());
  node.call(Method::delete_range, DeleteRangeRequest{"k", "l"});
  CHECK_FALSE(node.get("k099"));

  SECTION("to the end") {
    if (GENERATE(false, true)) node.call(Method::compact, CompactionRequest{node.store().revision()});
    range.is_stalled = false;
    cluster.run();
    REQUIRE((range.is_over && range.code == GrpcCode::ok));
    CHECK((range.messages.size() > 1) == is_stream);
    RangeResponse last;
    size_t keys = 0;
    for (const std::string& message : range.messages) {
      last = is_stream ? parsed<RangeStreamResponse>(message).range_response : parsed<RangeResponse>(message);
      keys += last.kvs.size();
    }
    CHECK(keys == 100);
    CHECK(last.count == 100);
    CHECK(last.header.revision == 101);
  }
  SECTION("until its client pauses for too long after a compaction") {
    node.call(Method::compact, CompactionRequest{node.store().revision()});
    cluster.pass(ServiceOptions{}.hold_stall_ms + 1000);
    range.is_stalled = false;
    cluster.run();
    CHECK(range.code == GrpcCode::unavailable);
  }
}

TEST_CASE("RangeStream accepts a sort target without an order, and refuses what etcd refuses") {
  Cluster cluster({.voters = 1});
  Node& node = cluster.leader();
  for (const char* key : {"c", "a", "b"}) node.put(key, "");
  const auto stream = [&](SortOrder order, SortTarget target, int64_t min_mod_revision = 0) {
    RangeRequest range{.key = "a", .range_end = "z", .sort_order = order, .sort_target = target};
    range.min_mod_revision = min_mod_revision;
    const Exchange& exchange = node.call(Method::range_stream, range);
    std::string keys;
    for (const std::string& message : exchange.messages) {
      const RangeResponse response = parsed<RangeStreamResponse>(message).range_response;
      for (const KeyValue& kv : response.kvs) keys += kv.key;
    }
    return exchange.code == GrpcCode::unimplemented ? exchange.error : keys;
  };
  CHECK(stream(SortOrder::none, SortTarget::create) == "cab");
  CHECK(stream(SortOrder::ascend, SortTarget::key) == "abc");
  CHECK(stream(SortOrder::ascend, SortTarget::mod) == "RangeStream does not support custom sort orders");
  CHECK(stream(SortOrder::descend, SortTarget::key) == "RangeStream does not support custom sort orders");
  CHECK(stream(SortOrder::none, SortTarget::key, 3) == "RangeStream does not support revision filters");
}

TEST_CASE("small responses that a client does not read stay within the limit of its connection") {
  const bool is_put = GENERATE(false, true);
  Cluster cluster({.voters = 1});
  Node& node = cluster.leader();
  const std::string value(15'000, 'x');
  node.put("k", value);
  const std::string request =
      is_put ? encode(PutRequest{.key = "k", .value = value, .prev_kv = true}) : encode(RangeRequest{"k"});
  std::vector<Exchange*> calls;
  while (calls.size() < Outbox::kConnectionLimit / value.size() + 100) {
    calls.push_back(&node.open(is_put ? Method::put : Method::range, request));
    calls.back()->is_stalled = true;
    if (calls.size() % 100 == 0) cluster.run();
  }
  cluster.run();
  size_t unread = 0;
  for (const Exchange* call : calls) unread += call->unread;
  CHECK(unread < Outbox::kConnectionLimit + 2 * value.size());
  CHECK_FALSE(calls.back()->is_over);

  for (Exchange* call : calls) call->is_stalled = false;
  cluster.run();
  CHECK(std::ranges::all_of(
      calls, [](const Exchange* call) { return call->is_over && call->code == GrpcCode::ok; }));
}

TEST_CASE("sorted ranges wait for memory, and get that of clients that do not read") {
  ClusterOptions options{.voters = 1};
  options.service.max_pending_bytes = 100'000;
  Cluster cluster(options);
  Node& node = cluster.leader();
  const std::string value(500, 'x');
  for (int i = 0; i < 1500; ++i) node.put(fmt::format("k{:04}", i), value);
  const std::string request =
      encode(RangeRequest{.key = "k", .range_end = "l", .sort_target = SortTarget::mod});
  std::vector<Exchange*> ranges;
  while (ranges.size() < 12) {
    ranges.push_back(&node.open(Method::range, request));
    ranges.back()->is_stalled = ranges.size() <= 2;
    cluster.run();
  }
  CHECK(std::ranges::none_of(ranges, [](const Exchange* range) { return range->is_over; }));
  CHECK(node.get("k0000") == value);
  node.cancel(*ranges[2]);
  cluster.pass(options.service.request_timeout_ms + 1000);
  CHECK(ranges[0]->failed_with(Error::too_many_requests) != ranges[1]->failed_with(Error::too_many_requests));
  CHECK(node.service().take_refused().size() == 1);
  for (size_t i = 3; i < ranges.size(); ++i) CHECK(ranges[i]->response<RangeResponse>().kvs.size() == 1500);
}

TEST_CASE("large writes queue in order while a small one passes them") {
  ClusterOptions options;
  options.service.max_submitted_bytes = 1;
  Cluster cluster(options);
  Node& node = cluster.follower();
  const int64_t base = node.put("first", "");
  const std::string value(10'000, 'x');
  std::vector<Exchange*> puts;
  while (puts.size() < 5) puts.push_back(&node.open(Method::put, encode(PutRequest{"large", value})));
  node.cancel(*puts[1]);
  CHECK(node.put("small", "") == base + 2);
  for (size_t i = 2; i < puts.size(); ++i)
    CHECK(puts[i]->response<PutResponse>().header.revision == base + 1 + static_cast<int64_t>(i));
  CHECK(node.service().is_idle());
}

TEST_CASE("a response is the same if a full outbox has its values cut into pieces") {
  Cluster cluster({.voters = 1});
  Node& node = cluster.leader();
  for (size_t i = 0; i < 8; ++i)
    node.put(fmt::format("k{}", i * 3 % 8), fmt::format("{:.^{}}", i, 1 + i * 40'001));
  const RangeRequest range =
      GENERATE(RangeRequest{.key = "k5"}, RangeRequest{.key = "k", .range_end = "l"},
               RangeRequest{.key = "k", .range_end = "l", .limit = 5, .sort_order = SortOrder::descend},
               RangeRequest{.key = "k", .range_end = "l", .sort_target = SortTarget::mod});
  const std::string whole = node.call(Method::range, range).messages.at(0);
  node.service().note_memory({.buffer_bytes = 0});
  node.open(Method::range, encode(RangeRequest{.key = "k", .range_end = "l"})).is_stalled = true;
  cluster.run();
  REQUIRE(node.service().outbox().is_full());
  CHECK((node.call(Method::range, range).messages.at(0) == whole));
}

TEST_CASE("streams deliver large values whole, but hold only pieces while memory is short") {
  Cluster cluster({.voters = 1});
  Node& node = cluster.leader();
  const std::string value = fmt::format("{:.^700000}", "middle");
  const int64_t first = node.put("k1", "small");
  for (const char* key : {"k1", "k2", "k2", "k3"}) node.put(key, value);
  node.call(Method::delete_range, DeleteRangeRequest{"k1"});
  const RangeRequest range{.key = "k", .range_end = "l"};
  const WatchCreateRequest watch{.key = "k", .range_end = "l", .start_revision = first, .prev_kv = true};
  const std::vector<std::string> events = events_of(node.watch(watch));
  REQUIRE(events.size() == 6);
  node.service().note_memory({.resident_bytes = 650 << 20, .limit_bytes = 1000 << 20, .buffer_bytes = 0});
  node.open(Method::range, encode(range)).is_stalled = true;
  cluster.run();

  const size_t before = node.service().outbox().unsent_bytes();
  node.open(Method::range_stream, encode(range)).is_stalled = true;
  Exchange& stalled = node.open(Method::watch);
  stalled.is_stalled = true;
  node.send(stalled, encode(WatchRequest{watch}));
  cluster.run();
  CHECK(node.service().outbox().unsent_bytes() - before < 100'000);

  CHECK((events_of(node.watch(watch)) == events));
  std::string values;
  for (const std::string& message : node.call(Method::range_stream, range).messages) {
    const auto piece = parsed<RangeStreamResponse>(message);
    for (const KeyValue& kv : piece.range_response.kvs) values += kv.value;
  }
  CHECK((values == value + value));
}

TEST_CASE("the last key of a streamed page comes with the header and the count, also while memory is short") {
  Cluster cluster({.voters = 1});
  Node& node = cluster.leader();
  const std::string value(GENERATE(10, 20'000, 300'000), 'x');
  for (const char* key : {"k1", "k2", "k3", "k4"}) node.put(key, value);
  node.put("large", std::string(700'000, 'x'));
  if (GENERATE(false, true)) {
    node.service().note_memory({.resident_bytes = 650 << 20, .limit_bytes = 1000 << 20, .buffer_bytes = 0});
    node.open(Method::range, encode(RangeRequest{"large"})).is_stalled = true;
    cluster.run();
    REQUIRE(node.service().outbox().is_full());
  }
  const int64_t limit = GENERATE(1, 3, 4);
  const RangeRequest range{.key = "k",
                           .range_end = "l",
                           .limit = limit,
                           .sort_target = GENERATE(SortTarget::key, SortTarget::mod)};
  const Exchange& page = node.call(Method::range_stream, range);
  REQUIRE((page.is_over && page.code == GrpcCode::ok));
  int64_t keys = 0;
  for (const std::string& message : page.messages) {
    const RangeResponse piece = parsed<RangeStreamResponse>(message).range_response;
    REQUIRE_FALSE(piece.kvs.empty());
    for (const KeyValue& kv : piece.kvs) CHECK((kv.value == value));
    keys += std::ssize(piece.kvs);
    CHECK(piece.header.revision == (keys == limit ? node.store().revision() : 0));
    CHECK(piece.count == (keys == limit ? 4 : 0));
    CHECK(piece.more == (keys == limit && limit < 4));
  }
  CHECK(keys == limit);
}

TEST_CASE("the quota raises NOSPACE, and a deletion with a compaction frees the space at once") {
  ClusterOptions options;
  options.service.quota_bytes = 100'000;
  Cluster cluster(options);
  Node& node = cluster.follower();
  const std::string value(30'000, 'x');
  for (const char* key : {"a", "b", "c"}) node.put(key, value);
  CHECK(node.call(Method::put, PutRequest{"d", value}).failed_with(Error::no_space));
  const auto alarms = node.call(Method::alarm, AlarmRequest{}).response<AlarmResponse>().alarms;
  REQUIRE(alarms.size() == 1);
  CHECK(node.call(Method::put, PutRequest{"d"}).failed_with(Error::no_space));
  CHECK(node.call(Method::lease_grant, LeaseGrantRequest{5}).failed_with(Error::no_space));
  CHECK(node.call(Method::probe, ProbeRequest{}).failed_with(Error::no_space));
  CHECK(node.get("a") == value);

  const int64_t deleted = node.call(Method::delete_range, DeleteRangeRequest{"a", "z"})
                              .response<DeleteRangeResponse>()
                              .header.revision;
  node.call(Method::compact, CompactionRequest{deleted, true}).response<CompactionResponse>();
  CHECK(node.call(Method::status, Empty{}).response<StatusResponse>().db_size < 1000);
  CHECK(stored_bytes(node) < 1000);
  CHECK(events_of(node.watch({.key = "b", .start_revision = deleted, .prev_kv = true})) ==
        std::vector<std::string>{"DELETE b@5"});

  const AlarmRequest disarm{AlarmAction::deactivate, alarms.front().member_id, AlarmType::no_space};
  CHECK(node.call(Method::alarm, disarm).response<AlarmResponse>().alarms.size() == 1);
  CHECK(node.put("d", value) == 6);
}

TEST_CASE("the sweep deletes emptied buckets, and a restart keeps the revision") {
  Cluster cluster({.voters = 1});
  Node& node = cluster.leader();
  for (int i = 0; i < 4200; ++i) node.open(Method::put, encode(PutRequest{"a", "v"}));
  const int64_t last = node.call(Method::delete_range, DeleteRangeRequest{"a"})
                           .response<DeleteRangeResponse>()
                           .header.revision;
  node.call(Method::compact, CompactionRequest{last});
  const znode::Tree& tree = node.state().tree();
  CHECK(tree.child_count(tree.find(node.store().paths().log())) == 1);
  cluster.stop(node);
  cluster.start(node);
  CHECK(node.call(Method::status, Empty{}).response<StatusResponse>().header.revision == 4202);
  cluster.serve();
  CHECK(node.put("a", "w") == 4203);
}

TEST_CASE("auto-compaction keeps a number of revisions, or a period") {
  ClusterOptions options;
  const bool is_periodic = GENERATE(false, true);
  (is_periodic ? options.service.auto_compaction_ms : options.service.auto_compaction_revisions) =
      is_periodic ? 5000 : 2;
  Cluster cluster(options);
  Node& node = cluster.follower();
  for (int i = 0; i < 3; ++i) node.put("a", "old");
  cluster.pass(4000);
  CHECK(node.store().header().compact_revision == (is_periodic ? 0 : 2));
  for (int i = 0; i < 2; ++i) node.put("a", "new");
  cluster.pass(3000);
  CHECK(node.store().header().compact_revision == 4);
}

}  // namespace paddock::etcd::testing
