#include <catch2/catch.hpp>
#include <cstdlib>

#include "client/cli/connect.h"
#include "client/cli/jaas_login.h"
#include "client/cli/parse.h"

namespace paddock::client::cli {
namespace {

Result<Target> target_with(const char* properties, std::vector<std::string> words = {}) {
  words.emplace_back("--zkcli");
  ::setenv("PADDOCK_ZKCLI_PROPERTIES", properties, 1);
  auto target = make_target(parse_command_line({}, words).options, [](std::string_view) {});
  ::unsetenv("PADDOCK_ZKCLI_PROPERTIES");
  return target;
}

}  // namespace

TEST_CASE("the TLS settings of a Java client's configuration are taken") {
  const auto target = target_with(
      "# a comment\r\n"
      "zookeeper.ssl.keyStore.location: /k.jks\n"
      "zookeeper.ssl.keyStore.password=a=b\n"
      "zookeeper.ssl.keyStore.type=jks\n"
      "zookeeper.ssl.trustStore.location=/t.pem\n"
      "zookeeper.ssl.trustStore.passwordPath=/nowhere\n"
      "zookeeper.ssl.hostnameVerification=false\n"
      "zookeeper.clientCnxnSocket=org.apache.zookeeper.ClientCnxnSocketNetty");
  CHECK_FALSE(target->tls.verify_host);
  CHECK(target->tls.keys.location == "/k.jks");
  CHECK(target->tls.keys.password == "a=b");
  CHECK(target->tls.keys.type == "JKS");
  CHECK(target->tls.trusted.location == "/t.pem");
  CHECK(target->tls.trusted.password_file == "/nowhere");
  CHECK(target_with("zookeeper.client.secure = TRUE\r\n")->connection.transport);
}

TEST_CASE("a configuration that does not ask for TLS leaves it off, and hosts compared") {
  const auto target = target_with("zookeeper.sasl.client=false");
  CHECK_FALSE(target->connection.transport);
  CHECK(target->tls.verify_host);
}

TEST_CASE("options of the command line take precedence over Java properties") {
  const char* properties = "zookeeper.client.secure=false\nzookeeper.ssl.keyStore.location=other.jks\n";
  CHECK_THAT(target_with(properties, {"--cert", "mine.pem"}).fault().message, Catch::Contains("mine.pem"));
  CHECK_FALSE(target_with("zookeeper.ssl.hostnameVerification=true", {"--any-host"})->tls.verify_host);
}

TEST_CASE("a JAAS section gives a password login, a keytab or a ticket cache") {
  const auto login_of = [](const std::string& module) {
    return jaas_login(paddock::config::parse_jaas("Client { " + module + "; };").value().at("Client"));
  };
  CHECK(login_of(R"(a.PlainLoginModule required username="u" password="p")")->password == "p");
  const auto keytab = login_of(R"(a.Krb5LoginModule required useKeyTab=true keyTab="/k" principal="u@R")");
  CHECK((keytab->kerberos && keytab->keytab == "/k" && keytab->principal == "u@R"));
  const auto cache =
      login_of(R"(a.Krb5LoginModule required useTicketCache=true ticketCache="/c" principal="u")");
  CHECK((cache->kerberos && cache->ticket_cache == "/c" && cache->principal.empty()));
  CHECK_FALSE(login_of(R"(a.Krb5LoginModule required useKeyTab=true)").ok());
  CHECK_FALSE(login_of(R"(a.DigestLoginModule required user_u="p")").ok());
}

}  // namespace paddock::client::cli
