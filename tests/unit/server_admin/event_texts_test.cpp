#include "server/admin/event_texts.h"

#include <catch2/catch.hpp>

namespace paddock::admin {
namespace {

EventDescription described(const char* name, logging::Fields fields) {
  return describe({logging::Level::info, name, std::move(fields)});
}

}  // namespace

TEST_CASE("an event becomes a sentence with a category") {
  const EventDescription slow = described("slow_sync", {{"ms", 1200}, {"consequence", "writes waited"}});
  CHECK(slow.kind == "disk");
  CHECK(slow.text == "The disk took 1200 ms to make writes durable; writes waited");
}

TEST_CASE("a repeated event says how often it happened") {
  CHECK(described("sasl_failed", {{"reason", "no such user"}, {"address", "10.0.0.7"}, {"times", 3}}).text ==
        "10.0.0.7 could not log in: no such user (3 times)");
  CHECK(described("sasl_failed", {{"reason", "no such user"}, {"address", "10.0.0.7"}, {"times", 1}}).text ==
        "10.0.0.7 could not log in: no such user");
}

TEST_CASE("an event shows neither the name of its remark nor ZAB's name of a phase") {
  CHECK(described("etcd_client", {{"remark", "closed the connection"}}).text ==
        "etcd client: closed the connection");
  CHECK(described("following", {{"phase", "broadcast"}, {"leader", 3}}).text ==
        "This server follows server 3: synchronized");
}

TEST_CASE("the event of the client ports names only those that are open") {
  const auto text = [](int port, int secure_port) {
    return described("listening", {{"port", port}, {"secure_port", secure_port}}).text;
  };
  CHECK(text(2181, 0) == "Listening for clients on port 2181");
  CHECK(text(0, 2281) == "Listening for clients on port 2281 (TLS)");
  CHECK(text(2181, 2281) == "Listening for clients on port 2181 and port 2281 (TLS)");
  CHECK(text(0, 0) == "Listening for clients on no ZooKeeper port");
  CHECK(described("listening", {{"port", 2182}}).text == "Listening for clients on port 2182");
}

TEST_CASE("an event without a phrase lists its fields") {
  const EventDescription other = described("new_event", {{"from", logging::hex(1)}, {"reason", "a test"}});
  CHECK(other.kind == "server");
  CHECK(other.text == "new event: from 0x1; reason a test");
  CHECK(described("stopped", {}).text == "stopped");
}

}  // namespace paddock::admin
