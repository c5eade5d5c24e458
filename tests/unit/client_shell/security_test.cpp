#include "client/shell/security.h"

#include <catch2/catch.hpp>

using namespace paddock::client::shell;

TEST_CASE("of a Java client's configuration all that concerns connections is taken") {
  Security security;
  read_client_configuration(
      "# a comment\r\n"
      "zookeeper.client.secure = TRUE\r\n"
      "zookeeper.ssl.keyStore.location: /k.jks\n"
      "zookeeper.ssl.keyStore.password=a=b\n"
      "zookeeper.ssl.keyStore.type=jks\n"
      "zookeeper.ssl.trustStore.location=/t.pem\n"
      "zookeeper.ssl.hostnameVerification=false\n"
      "zookeeper.clientCnxnSocket=org.apache.zookeeper.ClientCnxnSocketNetty",
      security);
  CHECK(security.tls);
  CHECK(security.any_host);
  CHECK(security.options.keys.location == "/k.jks");
  CHECK(security.options.keys.password == "a=b");
  CHECK(security.options.keys.type == "JKS");
  CHECK(security.options.trusted.location == "/t.pem");
}

TEST_CASE("a configuration that does not ask for TLS leaves it off, and hosts compared") {
  Security security;
  read_client_configuration("zookeeper.sasl.client=false", security);
  CHECK_FALSE(security.tls);
  CHECK_FALSE(security.any_host);
  REQUIRE(security.completed());
  CHECK_FALSE(security.completed()->tls);
}

TEST_CASE("the file with a password goes along, to be read when the store is") {
  Security security;
  read_client_configuration(
      "zookeeper.client.secure=true\n"
      "zookeeper.ssl.keyStore.location=/dev/null\n"
      "zookeeper.ssl.keyStore.passwordPath=/nowhere",
      security);
  CHECK(security.options.keys.password_file == "/nowhere");
}
