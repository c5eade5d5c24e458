#include "client/program/shell/ensemble/server_connections.h"

#include <catch2/catch.hpp>

namespace paddock::client::shell {

TEST_CASE("connections with a session are read from cons, the others left out") {
  CHECK(parse_cons(
            "s:1",
            " /127.0.0.1:42770[0](queued=0,recved=1,sent=0)\n"
            " /127.0.0.1:50846[1](queued=0,recved=9,sent=9,sid=0x1000a,lop=GETD,est=1,to=30000,lcxid=0x1)\n"
            " /[::1]:50847[1](queued=0,recved=9,sent=9,sid=0xff00000000000001,lop=NA,to=4000)\n\n") ==
        std::vector<ServerConnection>{
            {"s:1", "127.0.0.1:50846", 0x1000a, 30000, "GETD"},
            {"s:1", "[::1]:50847", static_cast<int64_t>(0xff00000000000001), 4000, "NA"}});
  CHECK(parse_cons("s:1", "garbage, sid=0x1, [").empty());
}

}  // namespace paddock::client::shell
