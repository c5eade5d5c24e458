#include "server/discovery/consul/consul_api.h"

#include <catch2/catch.hpp>

#include "changes.h"

namespace paddock::catalog {
namespace {

using Parameters = std::vector<std::pair<std::string, std::string>>;
constexpr const char* kWeb = "/v1/health/service/web";

struct ApiScene : FedCatalog {
  explicit ApiScene(int64_t max_stale_ms = 0) : api(catalog, {"dc1", "host", "1.0"}, 3, 1, max_stale_ms) {
    set_leader(true);
  }

  std::optional<ConsulApi::QueryId> get(const std::string& path, const Parameters& parameters = {}) {
    return api.handle(
        "GET", {path, parameters}, [this](http::Response one) { responses.push_back(std::move(one)); }, now);
  }
  void publish(const CatalogChanges& changes) { api.update({}, changes, now); }
  void confirm_read() {
    UpdateBatch batch;
    batch.read_confirmed = true;
    api.update(batch, {}, now);
  }
  void set_current() {
    UpdateBatch batch;
    batch.current_at = now;
    api.update(batch, {}, now);
  }
  void set_leader(bool has_leader) {
    UpdateBatch batch;
    batch.ensemble.emplace();
    if (has_leader) batch.ensemble->leader = ServerAddress{"::1", 2888};
    api.update(batch, {}, now);
  }
  void advance(int64_t ms) {
    now = now.plus_ms(ms);
    api.expire(now);
  }
  std::string header(const std::string& name) const {
    for (const auto& [key, value] : responses.back().headers) {
      if (key == name) return value;
    }
    return {};
  }

  ConsulApi api;
  Instant now;
  std::vector<http::Response> responses;
};

}  // namespace

TEST_CASE("durations are read as Go reads them") {
  CHECK(parse_go_duration_ms("120000ms") == 120'000);
  CHECK(parse_go_duration_ms("1m30.5s") == 90'500);
  CHECK(parse_go_duration_ms("1ns") == 1);
  CHECK(parse_go_duration_ms("+1500\u00b5s") == 2);
  CHECK(parse_go_duration_ms("99999999999999999999h") > kMaxWaitMs);
  for (const char* text : {"", "5", "s", "1x", "1s2", "1..2s", "-1s", "1 s"})
    CHECK_FALSE(parse_go_duration_ms(text));
}

TEST_CASE("parameters that cannot be honoured are refused") {
  ApiScene scene;
  for (const Parameters& parameters : std::vector<Parameters>{{{"passing", "maybe"}},
                                                              {{"stale", ""}, {"consistent", ""}},
                                                              {{"cached", ""}, {"consistent", ""}},
                                                              {{"index", "-1"}},
                                                              {{"index", "18446744073709551616"}},
                                                              {{"ns", "a"}},
                                                              {{"peer", "a"}},
                                                              {{"filter", ""}, {"filter", "a"}}}) {
    CHECK_FALSE(scene.get(kWeb, parameters));
    CHECK(scene.responses.back().status == 400);
  }
  scene.get(kWeb, {{"stale", ""}, {"near", "x"}, {"dc", "DC1"}});
  CHECK(*scene.responses.back().shared_body == "[]");
}

TEST_CASE("waiting queries share one body, and only their own service wakes them") {
  ApiScene scene;
  for (int i = 0; i < 2; ++i) CHECK(scene.get(kWeb, {{"stale", ""}, {"index", "1"}}));
  scene.publish(scene.put("other", "1"));
  CHECK(scene.responses.empty());
  scene.publish(scene.put("web", "1"));
  REQUIRE(scene.responses.size() == 2);
  CHECK(scene.responses[0].shared_body == scene.responses[1].shared_body);
  CHECK(scene.header("X-Consul-Index") == std::to_string(scene.zxid));
  CHECK_FALSE(scene.api.next_deadline());
}

TEST_CASE("an index from the future waits for the whole time, which is at most ten minutes and a sixteenth") {
  ApiScene scene;
  scene.get(kWeb, {{"stale", ""}, {"index", "18446744073709551615"}, {"wait", "1h"}});
  scene.publish(scene.put("web", "1"));
  scene.advance(kMaxWaitMs - 1);
  CHECK(scene.responses.empty());
  scene.advance(1 + kMaxWaitMs / 16);
  CHECK(scene.responses.at(0).status == 200);
}

TEST_CASE("a cached query needs no leader, and is a hit unless it has waited") {
  ApiScene scene;
  scene.set_leader(false);
  scene.advance(12'500);
  for (const char* path : {kWeb, "/v1/catalog/service/web", "/v1/catalog/services"}) {
    REQUIRE_FALSE(scene.get(path, {{"cached", ""}}));
    CHECK((scene.header("X-Cache") == "HIT" && scene.header("Age") == "12"));
  }
  CHECK(scene.get("/v1/health/state/any", {{"cached", ""}}));
  REQUIRE(scene.get(kWeb, {{"cached", ""}, {"index", "1"}}));
  scene.publish(scene.put("web", "1"));
  CHECK((scene.header("X-Cache") == "MISS" && scene.header("Age").empty()));
}

TEST_CASE("a query without stale waits for a read that starts after it") {
  ApiScene scene;
  scene.get(kWeb);
  CHECK(scene.api.take_read_request());
  scene.get(kWeb, {{"consistent", ""}});
  CHECK_FALSE(scene.api.take_read_request());
  scene.confirm_read();
  CHECK(scene.responses.size() == 1);
  CHECK(scene.api.take_read_request());
  scene.confirm_read();
  CHECK(scene.responses.size() == 2);
}

TEST_CASE("without a leader, only stale queries are answered") {
  ApiScene scene;
  scene.get(kWeb, {{"index", "1"}});
  scene.api.take_read_request();
  scene.confirm_read();
  scene.get(kWeb, {{"index", "1"}, {"stale", ""}});
  scene.set_leader(false);
  scene.advance(ConsulApi::kLeaderWaitMs - 1);
  scene.set_leader(true);
  scene.advance(ConsulApi::kLeaderWaitMs);
  CHECK(scene.responses.empty());

  scene.set_leader(false);
  scene.get(kWeb);
  scene.advance(ConsulApi::kLeaderWaitMs);
  REQUIRE(scene.responses.size() == 2);
  CHECK((scene.responses[0].status == 500 && scene.responses[1].status == 500));
  CHECK(scene.api.waiting() == 1);
  scene.get(kWeb, {{"stale", ""}});
  CHECK(scene.header("X-Consul-KnownLeader") == "false");
  CHECK(scene.header("X-Consul-LastContact") == std::to_string(ConsulApi::kLeaderWaitMs));
}

TEST_CASE("the age counts from the last confirmation, and at the limit stale queries need a leader") {
  ApiScene scene(5000);
  scene.set_current();
  scene.get(kWeb, {{"stale", ""}, {"index", "1"}});
  scene.advance(4000);
  scene.get(kWeb, {{"stale", ""}});
  CHECK(scene.header("X-Consul-LastContact") == "4000");
  CHECK(scene.api.next_deadline() == scene.now.plus_ms(1000));
  scene.advance(1000);
  CHECK(scene.responses.at(1).status == 500);
  CHECK(scene.get(kWeb, {{"stale", ""}}));
  scene.advance(ConsulApi::kLeaderWaitMs);
  CHECK(scene.responses.at(2).status == 500);
  scene.set_current();
  scene.get(kWeb, {{"stale", ""}});
  CHECK(scene.responses.at(3).status == 200);
}

TEST_CASE("a cancelled query gets no reply and frees its place") {
  ApiScene scene;
  const Parameters blocking = {{"stale", ""}, {"index", "1"}};
  const auto first = scene.get(kWeb, blocking);
  for (int i = 0; i < 3; ++i) scene.get(kWeb, blocking);
  CHECK(scene.responses.at(0).status == 429);
  scene.api.cancel(first.value());
  CHECK(scene.get(kWeb, blocking));
  scene.publish(scene.catalog.apply(empty_snapshot(50)));
  CHECK(scene.responses.size() == 4);
  CHECK(scene.api.waiting() == 0);
}

TEST_CASE("the list of services has only the tags of the instances that pass the filter") {
  ApiScene scene;
  scene.put("web", "1", instance_text("10.0.0.1", kTagged));
  scene.put("web", "2", instance_text("10.0.0.2", R"(,"payload":{"tags":["b"]})"));
  const auto body = [&](const char* filter) {
    scene.get("/v1/catalog/services", {{"stale", ""}, {"filter", filter}});
    REQUIRE(scene.responses.back().status == 200);
    return *scene.responses.back().shared_body;
  };
  CHECK(body("b in ServiceTags") == R"({"web":["b"]})");
  CHECK(body("b not in ServiceTags") == R"({"consul":[],"web":["V1.2"]})");
  CHECK(body("b in ServiceTags and `V1.2` in ServiceTags") == "{}");
}

TEST_CASE("a change of Spring's status wakes only the lists of services whose filter reads it") {
  ApiScene scene;
  scene.put("web", "1", instance_text("a", R"(,"payload":{"instance_status":"UP"})"));
  for (const char* filter : {"ServiceMeta.instance_status == UP", "ServiceMeta.zone != b"})
    CHECK(scene.get("/v1/catalog/services",
                    {{"stale", ""}, {"index", std::to_string(scene.zxid)}, {"filter", filter}}));
  scene.publish(scene.put("web", "1", instance_text("a", R"(,"payload":{"instance_status":"DOWN"})")));
  REQUIRE(scene.responses.size() == 1);
  CHECK(*scene.responses[0].shared_body == "{}");
}

}  // namespace paddock::catalog
