#include "client/program/bench/clickhouse_source.h"

#include <catch2/catch.hpp>
#include <set>

#include "protocol/jute/codec.h"

namespace paddock::client::bench {

TEST_CASE("the multis of the ClickHouse load have five to ten operations") {
  BenchOptions options;
  options.read_percent = 0;
  ClickHouseSource source(options, "/table", 1);
  std::set<size_t> sizes;
  for (int32_t xid = 1; xid <= 200; ++xid) {
    std::string frame;
    REQUIRE(source.append(frame, xid, 0));
    jute::Reader reader(frame);
    CHECK(reader.read_int() == static_cast<int32_t>(frame.size() - 4));
    CHECK(reader.read_int() == xid);
    CHECK(reader.read_int() == static_cast<int32_t>(OpCode::multi));
    std::vector<MultiOp> ops;
    REQUIRE(decode_multi(reader, ops));
    sizes.insert(ops.size());
  }
  CHECK(sizes == std::set<size_t>{5, 6, 7, 8, 9, 10});
}

TEST_CASE("the values of the ClickHouse load have the chosen size and differ from each other") {
  BenchOptions options;
  options.read_percent = 0;
  options.size = GENERATE(1024, 100'000);
  ClickHouseSource source(options, "/table", 1);
  std::set<std::string> values;
  for (int32_t xid = 1; xid <= 20; ++xid) {
    std::string frame;
    REQUIRE(source.append(frame, xid, 0));
    jute::Reader reader(std::string_view(frame).substr(3 * sizeof(int32_t)));
    std::vector<MultiOp> ops;
    REQUIRE(decode_multi(reader, ops));
    const std::string_view value = std::get<CreateRequest>(ops.front().body).data.view();
    CHECK(value.size() == static_cast<size_t>(options.size));
    values.emplace(value);
  }
  CHECK(values.size() == 20);
}

TEST_CASE("the ClickHouse load finds the error of a failed multi in its results") {
  const ClickHouseSource source(BenchOptions{}, "/table", 1);
  const auto error_of = [&](const std::vector<MultiResult>& results) {
    std::string body;
    jute::Writer writer(body);
    encode_multi_results(writer, results);
    return source.error_in(body);
  };
  const auto failed = [](ErrorCode error) {
    return MultiResult{OpCode::error, ErrorResponse{static_cast<int32_t>(error)}};
  };
  CHECK(error_of({{OpCode::remove, std::monostate{}}}) == ErrorCode::ok);
  CHECK(error_of({failed(ErrorCode::ok), failed(ErrorCode::no_node),
                  failed(ErrorCode::runtime_inconsistency)}) == ErrorCode::no_node);
  CHECK(source.error_in(jute::encoded(GetChildren2Response{})) == ErrorCode::ok);
}

}  // namespace paddock::client::bench
