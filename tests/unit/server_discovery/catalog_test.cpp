#include <catch2/catch.hpp>

#include "changes.h"

namespace paddock::catalog {

TEST_CASE("only a visible change of a service raises its index") {
  FedCatalog fed;
  fed.put("web", "1");
  const int64_t index = fed.zxid;
  fed.put("other", "1");
  CHECK(fed.put("web", "1").services.empty());
  CHECK(fed.put("web", "2", "broken").services.empty());
  CHECK(fed.catalog.index_of("web") == index);
  CHECK(fed.catalog.index_of("unknown") == 1);
  fed.put("web", "1", "broken");
  CHECK(fed.catalog.index_of("web") == fed.zxid);
  CHECK_FALSE(fed.catalog.services().contains("web"));
}

TEST_CASE("a change of health does not raise the index of registrations") {
  FedCatalog fed;
  fed.put("web", "1");
  const int64_t index = fed.zxid;
  fed.put("web", "1", instance_text("10.0.0.1", kDisabled));
  CHECK(fed.catalog.index_of_registrations() == index);
  CHECK(fed.catalog.index_of_all() == fed.zxid);
  CHECK(fed.catalog.counts().critical == 1);
  fed.put("web", "1", instance_text("10.0.0.1", kTagged));
  CHECK(fed.catalog.index_of_registrations() == fed.zxid);
  CHECK(fed.catalog.counts().critical == 0);
}

TEST_CASE("the index of a removed service never falls, even after the service is forgotten") {
  FedCatalog fed;
  fed.put("web", "1");
  fed.remove("web", "1");
  const int64_t index = fed.zxid;
  fed.remove("web");
  CHECK(fed.catalog.index_of("web") == index);
  for (size_t i = 0; i <= Catalog::kMaxRemovedServices; ++i) fed.remove(std::to_string(i));
  CHECK(fed.catalog.index_of("unknown") == index);
  CHECK(fed.catalog.index_of("web") == index);
}

TEST_CASE("directories whose names differ in case are one service") {
  FedCatalog fed;
  fed.put("Web", "1");
  fed.put("web", "2");
  CHECK(fed.catalog.services().at("web")->instances.size() == 2);
  fed.change({"Web", "", 0, true, false});
  CHECK(fed.catalog.services().at("web")->name == "web");
}

TEST_CASE("the oldest reserved directory hides the other spellings of its name") {
  FedCatalog fed;
  const auto reserve = [&](const std::string& name, int64_t czxid, bool is_readable = true) {
    return fed.change({name, "", 0, true, is_readable, czxid, "", false, true});
  };
  const auto shown = [&] {
    std::string ids;
    if (!fed.catalog.services().contains("web")) return ids;
    for (const InstancePtr& one : fed.catalog.services().at("web")->instances) ids += one->id;
    return ids;
  };
  fed.put("Web", "1");
  fed.put("web", "2");
  CHECK(reserve("web", 20).skipped.at(0).service == "Web");
  const int64_t index = fed.zxid;
  CHECK(fed.put("wEb", "3").services.empty());
  CHECK(fed.copy("WEB", "4").services.empty());
  CHECK(reserve("wEb", 30).skipped.empty());
  CHECK((shown() == "2" && fed.catalog.index_of("web") == index));
  fed.remove("web", "2");
  CHECK(shown().empty());
  fed.remove("web");
  CHECK((shown() == "3" && fed.catalog.index_of("web") == fed.zxid));
  reserve("Web", 10);
  CHECK(shown() == "1");
  reserve("Web", 10, false);
  reserve("wEb", 30, false);
  CHECK(shown() == "4");
}

TEST_CASE("a copy appears as failed only while its original is missing") {
  FedCatalog fed;
  fed.put("web", "2");
  const int64_t index = fed.zxid;
  CHECK(fed.copy("web", "2").services.empty());
  CHECK(fed.catalog.index_of("web") == index);
  fed.copy("web", "1");
  fed.copy("web", "3");
  const auto states = [&] {
    std::string text;
    for (const InstancePtr& one : fed.catalog.services().at("web")->instances)
      text += one->id + (one->has_failed && !one->record.healthy ? "-" : "+");
    return text;
  };
  CHECK(states() == "1-2+3-");
  fed.put("web", "2", "broken");
  CHECK(states() == "1-3-");
  fed.remove("web", "2");
  CHECK(states() == "1-2-3-");
  CHECK((fed.catalog.index_of("web") == fed.zxid && fed.catalog.counts().critical == 3));
  fed.change({"web", "", 0, true, false});
  CHECK(fed.catalog.services().empty());
  fed.remove("web");
  fed.copy("web", "1", false);
  CHECK(states() == "2-3-");
}

TEST_CASE("a service whose name no znode can have keeps that name") {
  for (const std::string name : {"web", "100%", "a%2Fb", "a b", "ü"})
    CHECK(services::service_directory(name) == name);
  CHECK(services::service_directory("..") == "%%..");
  REQUIRE(services::service_directory("A/%") == "%%A%2f%25");
  FedCatalog fed;
  const std::string data =
      instance_text("h", R"(,"payload":{"consul":{"ID":"i","Node":"n","Service":"A/%"}})");
  CHECK(fed.put("%%A%2f%25", "1", data).services.at(0).service->name == "A/%");
  CHECK(fed.put("other", "1", data).services.at(0).service->name == "other");
}

TEST_CASE("a published service does not change") {
  FedCatalog fed;
  const ServicePtr before = fed.put("web", "1").services.at(0).service;
  fed.remove("web", "1");
  CHECK(before->instances.at(0)->record.address == "10.0.0.1");
}

TEST_CASE("a malformed instance is reported once for each reason") {
  FedCatalog fed;
  CHECK(fed.put("web", "1", "broken").skipped.size() == 1);
  CHECK(fed.put("web", "1", "still broken").skipped.empty());
  CHECK(fed.put("web", "1", "{}").skipped.size() == 1);
  CHECK(fed.catalog.counts().skipped == 1);
  fed.remove("web", "1");
  CHECK(fed.catalog.counts().skipped == 0);
}

TEST_CASE("a snapshot with old stats raises the indexes of a catalog that was served") {
  FedCatalog fed;
  fed.put("web", "1");
  fed.put("gone", "1");
  UpdateBatch restored = empty_snapshot(100);
  restored.nodes = {{"", "", 1, true, true},
                    {"web", "", 2, true, true},
                    {"web", "1", 2, true, true, 2, instance_text("b")}};
  restored.snapshot_nodes = 3;
  CHECK(fed.catalog.apply(restored).services.size() == 2);
  CHECK(fed.catalog.index_of("web") == 100);
  CHECK(fed.catalog.index_of("gone") == 100);
  CHECK(fed.catalog.counts().passing == 1);
  Catalog started;
  started.apply(restored);
  CHECK(started.index_of("web") == 2);
}

}  // namespace paddock::catalog
