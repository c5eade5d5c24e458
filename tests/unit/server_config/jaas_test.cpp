#include "protocol/config/jaas.h"

#include <catch2/catch.hpp>
#include <filesystem>
#include <string>

#include "tests/support/files/temporary_directory.h"

using namespace paddock;
using namespace paddock::config;

namespace {

std::string jaas_fault(const char* text) {
  const auto parsed = parse_jaas(text);
  return parsed ? "no fault" : parsed.fault().message;
}

}  // namespace

TEST_CASE("JAAS: sections, modules and options are read as an operator writes them") {
  const auto sections = parse_jaas(R"(
    // ours
    Server {
      org.apache.zookeeper.server.auth.DigestLoginModule required
        user_super="adminsecret"   /* all
        of it */ user_bob="a \"b\" {c};"
        plain=word;
    };
    # theirs
    Client { a.B required; c.D optional x="1"; }
  )");
  REQUIRE(sections);
  REQUIRE(sections->size() == 2);
  const LoginModule& module = sections->at("Server").at(0);
  CHECK(module.name == "org.apache.zookeeper.server.auth.DigestLoginModule");
  CHECK(module.options == std::map<std::string, std::string>{{"user_super", "adminsecret"},
                                                             {"user_bob", "a \"b\" {c};"},
                                                             {"plain", "word"}});
  CHECK(sections->at("Client").size() == 2);
  CHECK(parse_jaas("")->empty());
}

TEST_CASE("JAAS: a fault names the line and shows no secret") {
  CHECK(jaas_fault("Server {\n a.B required\n user_bob=\"hidden\"\n}") == "line 4: ';' is missing");
  CHECK(jaas_fault("Server { a.B required user_bob \"hidden\"; }") == "line 1: '=' is missing");
  CHECK(jaas_fault("Server { a.B required x=\"hidden") == "line 1: a quote is not closed");
  CHECK(jaas_fault("Server\n{ /* ") == "line 2: a comment is not closed");
  CHECK(jaas_fault("Server {") == "line 1: a login module is missing");
  CHECK(jaas_fault("Server { \"\" required; }") == "line 1: a login module is missing");
  CHECK(jaas_fault("A { a.B required; }; A { a.B required; };") == "line 1: a section that is there already");
  CHECK(jaas_fault("{ }") == "line 1: the name of a section is missing");
}

TEST_CASE("JAAS: quotes that are none would be part of a password, and are refused") {
  const char* const fault = "line 2: a value can be quoted only with \"";
  CHECK(jaas_fault("Server { a.B required\n user_bob='hidden'; };") == fault);
  CHECK(jaas_fault("Server { a.B required\n user_bob=\xe2\x80\x9chidden\xe2\x80\x9d; };") == fault);
  CHECK(jaas_fault("Server { a.B required user_bob=it's; };") == "no fault");
}

TEST_CASE("JAAS: a value ends in its line, and its escapes are Java's") {
  const auto sections =
      parse_jaas("S { a.B required x=\"a\" X=\"1\" x=\"\\\"\" y=\"\\0611\\4751\\xy\\t\"; };");
  REQUIRE(sections);
  const LoginModule& module = sections->at("S").at(0);
  CHECK(module.options.at("y") == "11'51xy\t");
  CHECK(module.options.at("x") == "\"");
  CHECK(module.repeated == std::vector<std::string>{"x"});
  CHECK(jaas_fault("S { a.B required\n user_a=\"hidden\n user_b=\"\"; };") ==
        "line 2: a quote is not closed");
  CHECK(jaas_fault("S { a.B required\n user_a=hidden, user_b=x; };") ==
        "line 2: options are separated by spaces, not by ','");
}

TEST_CASE("JAAS: lines end as editors end them") {
  const auto sections = parse_jaas("// ours\rServer {\r a.B required // it\r x=\"1\"; };\r");
  REQUIRE(sections);
  CHECK(sections->at("Server").at(0).options.at("x") == "1");
  CHECK(jaas_fault("Server {\r\n a.B required\r\n x }") == "line 3: '=' is missing");
  CHECK(jaas_fault("Server {\r a.B required\r x }") == "line 3: '=' is missing");
}

TEST_CASE("JAAS: an empty file holds no section, a missing one is named") {
  const tests::TemporaryDirectory directory;
  const std::string path = directory.write("jaas.conf", "");
  const auto sections = load_jaas(path);
  std::filesystem::remove(path);
  REQUIRE(sections);
  CHECK(sections->empty());
  const auto missing = load_jaas(path);
  REQUIRE_FALSE(missing);
  CHECK(missing.fault().message ==
        "java.security.auth.login.config: cannot read " + path + ": No such file or directory");
}
