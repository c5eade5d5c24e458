#include "client/program/shell/ensemble/load_text.h"

#include <catch2/catch.hpp>

namespace paddock::client::shell {
namespace {

Json row(const char* name, int reads, int writes) {
  return {{"name", name},  {"reads", reads}, {"writes", writes},
          {"bytes", 2048}, {"time_ms", 0.0}, {"events", 0}};
}

}  // namespace

TEST_CASE("people read rates and shares, and no empty tables") {
  const Json none = Json::array();
  const Json top = {
      {"window", "minute"},
      {"by", "requests"},
      {"seconds", 60},
      {"total", {{"reads", 600}, {"writes", 0}, {"bytes", 61440}, {"time_ms", 0.0}, {"events", 0}}},
      {"subtrees", none},
      {"paths", Json::array({row("/a", 540, 60), row("/b", 30, 0)})},
      {"clients", none},
      {"users", none}};
  CHECK(top_text(top, 1) ==
        "10 reads, 0 writes and 0 events a second, 1 KiB/s, on 1 server in the last minute\n"
        "\n"
        "NODE  SHARE %  READS/S  WRITES/S  KIB/S  MS/S  EVENTS/S\n"
        "/a        100        9         1      0     0         0\n"
        "/b          5      0.5         0      0     0         0");
}

}  // namespace paddock::client::shell
