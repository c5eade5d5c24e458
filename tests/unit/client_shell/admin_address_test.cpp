#include "client/program/shell/backups/admin_address.h"

#include <catch2/catch.hpp>

namespace paddock::client::shell {
namespace {

using AdminHosts = std::vector<HostPort>;

TEST_CASE("an admin port is 8080 unless the address names another one") {
  const auto address = parse_admin_address("a, b:9090,[::1],[::2]:2181/chroot");
  REQUIRE(address.ok());
  CHECK(address->hosts == AdminHosts{{"a", 8080}, {"b", 9090}, {"::1", 8080}, {"::2", 2181}});
  CHECK_FALSE(address->is_secure);
  CHECK(address->commands == "/commands");
}

TEST_CASE("https in front of an admin address holds for every host") {
  const auto address = parse_admin_address(
      GENERATE("https://a:8443,b", "HTTPS://a:8443/,https://b/", "https://a:8443/commands/,b"));
  REQUIRE(address.ok());
  CHECK(address->hosts == AdminHosts{{"a", 8443}, {"b", 8080}});
  CHECK(address->is_secure);
  CHECK(address->commands == "/commands");
}

TEST_CASE("the path of an admin URL is where the commands are") {
  CHECK(parse_admin_address("http://a/zk/admin")->commands == "/zk/admin");
}

TEST_CASE("an admin address that could send a password in the clear by mistake is refused") {
  const std::string text = GENERATE("https://a,http://b", "a,https://b", "htps://a", "https://", "", "a:0");
  CAPTURE(text);
  CHECK_FALSE(parse_admin_address(text).ok());
}

}  // namespace
}  // namespace paddock::client::shell
