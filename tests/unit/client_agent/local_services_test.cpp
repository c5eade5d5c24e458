#include "client/program/agent/local_services.h"

#include <catch2/catch.hpp>

#include "client/program/agent/local_documents.h"
#include "protocol/services/service_record.h"

namespace paddock::agent {
namespace {

const NodeInfo kNode{"host", "11111111-2222-3333-4444-555555555555", "10.0.0.1", "dc1", "1"};

Instant at_second(int64_t second) {
  return Instant{}.plus_ms(second * 1000);
}

// Returns the status.
int put_request(LocalServices& services, const std::string& path, const std::string& body,
                int64_t second = 0) {
  const Request request = parse_request({"PUT", {"/v1/" + path}, "", "", body}, kNode);
  if (const auto* refusal = std::get_if<http::Response>(&request)) return refusal->status;
  Decision decision = services.decide(std::get<LocalRequest>(request), at_second(second));
  if (decision.change != Decision::Change::none) services.put(decision.id, std::move(decision.service));
  return decision.response.status;
}

services::ServiceRecord published(const LocalServices& services, const std::string& id) {
  const auto data = recipes::format_instance(published_instance(services, id, "null"));
  return services::parse_service_record(data.value_or("")).value();
}

TEST_CASE("a service is deregistered after it has been critical for a minute at least") {
  LocalServices services(kNode);
  REQUIRE(put_request(services, "agent/service/register",
                      R"({"Name":"web","Check":{"TTL":"10s","DeregisterCriticalServiceAfter":"1s"}})") ==
          200);
  CHECK(put_request(services, "agent/check/pass/service:web", "", 50) == 200);
  CHECK(services.expire(at_second(59)).changed.empty());
  CHECK(services.expire(at_second(60)).changed.size() == 1);
  CHECK(published(services, "web").reason == "TTL expired");
  CHECK(services.expire(at_second(119)).critical.empty());
  CHECK(services.expire(at_second(120)).critical.size() == 1);
}

TEST_CASE("a probe changes the status only after enough consecutive results") {
  LocalServices services(kNode);
  REQUIRE(put_request(services, "agent/service/register",
                      R"({"Name":"web","Check":{"TCP":"localhost:80","Interval":"1s","SuccessBeforePassing":2,
                          "FailuresBeforeWarning":2,"FailuresBeforeCritical":3}})") == 200);
  std::string statuses;
  for (const char result : std::string("cppcpccc")) {
    services.record("web", "service:web", result == 'p' ? kPassing : kCritical, "", {});
    statuses += published(services, "web").checks.at(0).status.front();
  }
  CHECK(statuses == "ccppppwc");
}

TEST_CASE("the first result of a new or changed probe counts at once") {
  LocalServices services(kNode);
  const auto status_after = [&](const std::string& port, std::string_view result) {
    REQUIRE(put_request(services, "agent/service/register",
                        R"({"Name":"web","Check":{"Interval":"1s","SuccessBeforePassing":3,
                            "FailuresBeforeCritical":3,"TCP":"localhost:)" +
                            port + R"("}})") == 200);
    services.record("web", "service:web", result, "", {});
    return published(services, "web").checks.at(0).status;
  };
  CHECK(status_after("80", kPassing) == kPassing);
  CHECK(status_after("80", kWarning) == kWarning);
  CHECK(status_after("80", kCritical) == kWarning);
  CHECK(status_after("81", kCritical) == kCritical);
  CHECK(status_after("81", kPassing) == kCritical);
  CHECK(status_after("82", kPassing) == kPassing);
}

TEST_CASE("a heartbeat survives a restart only for the rest of its TTL") {
  LocalServices services(kNode);
  REQUIRE(put_request(services, "agent/service/register", R"({"Name":"web","Check":{"TTL":"10s"}})") == 200);
  const LocalService fresh = *services.find("web");
  put_request(services, "agent/check/pass/service:web", "");
  const std::string state = services.find("web")->format_state({{}, {1'000'000}});
  for (const int64_t later_ms : {9000, 10'000}) {
    LocalService restored = fresh;
    restored.restore_state(state, {{}, {1'000'000 + later_ms}});
    CHECK(restored.is_critical() == (later_ms >= 10'000));
  }
}

TEST_CASE("what the agent does not implement gets status 501 and registers nothing") {
  LocalServices services(kNode);
  for (const char* path : {"acl/token", "query", "connect/intentions", "event/fire/a", "catalog/register"})
    CHECK(put_request(services, path, "") == 501);
  for (const char* body :
       {R"({"Name":"a","Kind":"connect-proxy"})", R"({"Name":"a","Connect":{"Native":true}})",
        R"({"Name":"a","Connect":{"SidecarService":{}}})",
        R"({"Name":"a","Check":{"UDP":"localhost:1","Interval":"1s"}})"})
    CHECK(put_request(services, "agent/service/register", body) == 501);
  CHECK(put_request(services, "agent/service/register", std::string(100'000, '[')) == 400);
  CHECK(list_services(services).body == "{}");
}

Status load_hcl(LocalServices& services, const std::string& text, int64_t second = 0) {
  return services.apply_files(parse_service_files({{"a.hcl", text}}).value(), at_second(second));
}

TEST_CASE("a script from a service file is never stored") {
  LocalServices services(kNode);
  REQUIRE(
      load_hcl(services,
               R"(service { name = "web" check { args = ["true"] interval = "1s" } check { ttl = "1s" } })"));
  const ServiceDefinition& web = services.find("web")->definition;
  CHECK(parse_service(format_service(web))->checks == std::vector{web.checks.at(1)});
}

TEST_CASE("a critical check of the node disables its instances, but never deregisters anything") {
  LocalServices services(kNode);
  REQUIRE(put_request(services, "agent/service/register", R"({"Name":"web"})") == 200);
  REQUIRE(put_request(services, "agent/check/register",
                      R"({"Name":"disk","TTL":"9s","DeregisterCriticalServiceAfter":"1m"})") == 200);
  CHECK(published(services, "web").reason == "disk is critical");
  CHECK(services.expire(at_second(600)).critical.empty());
  put_request(services, "agent/check/warn/disk", "");
  CHECK(published(services, "web").healthy);
  put_request(services, "agent/check/deregister/disk", "");
  CHECK(published(services, "web").checks.empty());
  CHECK(put_request(services, "agent/check/register", R"({"Name":"serfHealth","TTL":"9s"})") == 400);
}

TEST_CASE("a reload keeps registered checks and running TTLs, and may move a check") {
  LocalServices services(kNode);
  const std::string file = R"(service { name = "a" } service { name = "b" }
                              check { id = "c" ttl = "10s" status = "passing" service_id = )";
  REQUIRE(load_hcl(services, file + R"("b" })"));
  REQUIRE(put_request(services, "agent/check/register", R"({"Name":"own","TTL":"1h","ServiceID":"b"})") ==
          200);
  REQUIRE(load_hcl(services, file + R"("a" })", 9));
  CHECK(published(services, "b").checks.at(0).id == "own");
  CHECK(services.expire(at_second(10)).changed == std::vector<std::string>{"a"});
  REQUIRE(load_hcl(services, ""));
  CHECK(list_services(services).body == "{}");
}

TEST_CASE("a reload that conflicts with a registered service changes nothing") {
  LocalServices services(kNode);
  REQUIRE(load_hcl(services, R"(service { name = "old" })"));
  put_request(services, "agent/service/register", R"({"Name":"web","Check":{"CheckID":"c","TTL":"1h"}})");
  const std::string before = list_services(services).body;
  const Status status = load_hcl(services, R"(service { name = "a" }
                                              check { id = "c" ttl = "1h" service_id = "a" })");
  CHECK(status.fault().message == R"(a.hcl:2: the check ID "c" is in use by the service "web")");
  CHECK(list_services(services).body == before);
}

}  // namespace
}  // namespace paddock::agent
