#include "protocol/services/service_record.h"

#include <catch2/catch.hpp>

namespace paddock::services {
namespace {

using Tags = std::vector<std::string>;
using Metadata = std::map<std::string, std::string>;

Result<ServiceRecord> with(const std::string& members) {
  return parse_service_record(R"({"name":"web","id":"1",)" + members + "}");
}

ServiceRecord with_payload(const std::string& payload) {
  return with(R"("address":"a","port":1,"payload":)" + payload).value();
}

}  // namespace

TEST_CASE("an instance has an address, and its plain port or else its TLS port") {
  CHECK(with(R"("address":"[::1]","port":80,"sslPort":443)").value() ==
        ServiceRecord{"::1", 80, {}, {}, true, ""});
  CHECK(with(R"("address":"a","port":null,"sslPort":443)")->port == 443);
  CHECK(with(R"("address":"a")")->port == 0);
}

TEST_CASE("tags and metadata are found in the payloads of different writers") {
  const ServiceRecord own =
      with_payload(R"({"@class":"x","tags":["b","a","b",2,[]],"metadata":{"k":"v","n":1}})");
  CHECK(own.tags == Tags{"b", "a", "2"});
  CHECK(own.metadata == Metadata{{"k", "v"}, {"n", "1"}});
  CHECK(with_payload(R"({"id":"web","metadata":{"tags":"a, b"}})").tags == Tags{"a", "b"});
  const ServiceRecord flat = with_payload(R"({"@class":"x","Tags":"a","zone":"b","nested":{"c":1}})");
  CHECK(flat.tags == Tags{"a"});
  CHECK(flat.metadata == Metadata{{"zone", "b"}});
  for (const char* other : {"null", "5", R"("text")", R"(["java.util.ArrayList",[]])"})
    CHECK(with_payload(other) == with_payload("{}"));
}

TEST_CASE("a disabled instance, or one that Spring Cloud has taken out of service, is not healthy") {
  CHECK(with(R"("address":"a","enabled":false,"disabledReason":"why")")->reason == "why");
  CHECK_FALSE(with(R"("address":"a","enabled":false)")->healthy);
  CHECK(with(R"("address":"a","enabled":true,"disabledReason":"old")")->healthy);
  CHECK(with_payload(R"({"metadata":{"instance_status":"UP"}})").healthy);
  CHECK_FALSE(with_payload(R"({"metadata":{"instance_status":"OUT_OF_SERVICE"}})").healthy);
}

TEST_CASE("malformed instances are refused") {
  for (const char* members :
       {R"("port":1)", R"("address":7)", R"("address":" ")", R"("address":"a","port":"80")",
        R"("address":"a","port":-1)", R"("address":"a","port":65536)", R"("address":"a","port":1.5)",
        R"("address":"a","enabled":"no")", "\"address\":\"\xff\""}) {
    INFO(members);
    CHECK_FALSE(with(members).ok());
  }
  for (const char* data : {"", "null", "[]", R"({"address":"a"})"})
    CHECK_FALSE(parse_service_record(data).ok());
  CHECK_FALSE(with(R"("address":"a")" + std::string(kMaxRecordBytes, ' ')).ok());
}

TEST_CASE("a broken character in a payload is replaced") {
  CHECK(with_payload("{\"tags\":[\"a\\ud83d\",\"b\xe9\"]}").tags == Tags{"a\xef\xbf\xbd", "b\xef\xbf\xbd"});
}

TEST_CASE("a deeply nested payload needs no deep stack") {
  const std::string nested = std::string(100'000, '[') + std::string(100'000, ']');
  CHECK(with_payload(R"({"tags":)" + nested + "}").tags.empty());
}

}  // namespace paddock::services
