#include "client/program/agent/service_files.h"

#include <catch2/catch.hpp>

namespace paddock::agent {
namespace {

ServiceFiles one_file(const std::string& text, const std::string& path = "a.hcl") {
  auto files = parse_service_files({{path, text}});
  if (!files) FAIL(files.fault().message);
  return std::move(*files);
}

std::string error_of(const std::vector<FileText>& files) {
  const auto result = parse_service_files(files);
  return result ? "" : result.fault().message;
}

TEST_CASE("every form of HCL gives the same services as JSON") {
  const std::string json = R"({"node_meta": {"a_b": "1", "AB": "2"}, "service": {"name": "web", "port": 80,
      "tagged_addresses": {"wan": {"address": "h"}}, "checks": [{"ttl": "1s"}, {"ttl": "2s"}]}})";
  const std::string blocks = R"(node_meta { a_b = "1" } # one
      node_meta { AB = "2" } // two
      service { /* three
        */ name = "web" port = 0x50
        tagged_addresses "wan" { address = "h" }
        check { ttl = "1s" }
        check { ttl = "2s" } })";
  const std::string maps = R"(node_meta = { "a_b" = "1", AB = "2", }
      services = [{ Name = "web", port = 0120, TaggedAddresses = { wan = { address = "h" } },
                    checks = [{ ttl = "1s" }, { ttl = "2s" },] }])";
  for (const std::string& text : {json, blocks, maps}) {
    CHECK(one_file(text).services == one_file(json, "a.json").services);
    CHECK(one_file(text).warnings.empty());
  }
  CHECK(one_file(json).services.at(kNodeId).meta.size() == 2);
}

TEST_CASE("strings and heredocs are decoded, and interpolations stay as they are") {
  const auto notes = [](const std::string& value) {
    return one_file(R"(check { id = "c" ttl = "1s" notes = )" + value + "\n}")
        .services.at(kNodeId)
        .checks.at(0)
        .notes;
  };
  CHECK(notes(R"("\t\"\\\x41\101\u00e9 # //")") == "\t\"\\AAé # //");
  CHECK(notes(R"("${f("{}")}")") == R"(${f("{}")})");
  CHECK(notes("<<END\r\n  a\\n\r\nEND2\r\nEND") == "  a\\n\nEND2\n");
  CHECK(notes("<<-END\n  a\n    b\n  END") == "a\n  b\n");
}

TEST_CASE("an error names the file, the line and the cause") {
  const std::pair<std::string, std::string> cases[] = {
      {"port = \"80\"", "\"port\" must be a whole number"},
      {"port = 70000", "Invalid service port"},
      {"prot = 80", "unknown field \"prot\""},
      {"} servce {", "did you mean \"service\""},
      {"port = var.port", "expressions"},
      {"port = 80 + 1", "expressions"},
      {"port 80", "expected NAME = VALUE"},
      {"id = \"a", "not closed"},
      {"/* a", "not closed"},
      {"id = <<END", "no line with only END"},
      {R"(id = "C:\dir")", "invalid escape"},
      {R"(tags = ["a" "b"])", "expected ','"},
      {"meta { version = 1 }", "\"version\" must be a string"},
      {"check { ttl = 30 }", "needs a unit"},
      {R"(check { tcp = ":1" intervall = "1s" })", "unknown field \"intervall\""},
      {"connect { sidecar_service {} }", "no service mesh"},
      {"tags = " + std::string(100'000, '['), "levels deep"}};
  for (const auto& [line, cause] : cases) {
    CHECK_THAT(error_of({{"a.hcl", "service {\r\n name = \"web\"\n" + line + "\n}\n"}}),
               Catch::StartsWith("a.hcl:3: ") && Catch::Contains(cause) && !Catch::Contains("secret"));
  }
  for (const std::string line :
       {R"("port": true)", R"("port" 1)", R"("port": 1e999)", R"("token": "secret)"}) {
    CHECK_THAT(error_of({{"a.json", "{\"service\": {\n\"name\": \"web\",\n" + line + "\n}}"}}),
               Catch::StartsWith("a.json:3: ") && !Catch::Contains("secret"));
  }
}

TEST_CASE("a field without effect causes a warning with its line") {
  for (const std::string line :
       {R"(token = "t")", R"(Name = "web")", R"(} ports {)", R"(locality { zone = "a" })",
        R"(check { ttl = "1s" output_max_size = 9 })", R"(check { ttl = "1s" service_id = "db" })",
        R"(check { tcp = ":1" interval = "1s" method = "PUT" })"}) {
    const ServiceFiles files = one_file("service { name = \"web\"\n" + line + "\n}");
    REQUIRE(files.warnings.size() == 1);
    CHECK_THAT(files.warnings[0], Catch::StartsWith("a.hcl:2: "));
  }
}

TEST_CASE("a target that cannot be probed causes a warning without its login") {
  const ServiceFiles files = one_file(R"(check { id = "c" http = "http://u:secret/@h" interval = "1s" })");
  CHECK_THAT(files.warnings.at(0), Catch::StartsWith("a.hcl:1: the check will be critical") &&
                                       Catch::Contains("%2F") && !Catch::Contains("secret"));
}

TEST_CASE("each setting that restricts Consul's API is found with its line") {
  const std::pair<std::string, std::string> cases[] = {
      {R"(acl { enabled = true default_policy = "deny" })", "acl.default_policy"},
      {R"({"ACL": [{"Enabled": "true"}, {"DefaultPolicy": "deny"}]})", "acl.default_policy"},
      {R"(acl_datacenter = "dc1" acl_default_policy = "deny")", "acl_default_policy"},
      {"verify_incoming = true", "verify_incoming"},
      {"verify_incoming_https = true", "verify_incoming_https"},
      {"tls { defaults { verify_incoming = true } }", "tls.defaults.verify_incoming"},
      {R"(tls "https" { verify_incoming = true })", "tls.https.verify_incoming"},
      {R"(http_config { block_endpoints = ["/v1/kv"] })", "http_config.block_endpoints"},
      {R"(http_config { allow_write_http_from = ["10.0.0.0/8"] })", "http_config.allow_write_http_from"}};
  for (const auto& [text, name] : cases)
    CHECK(one_file("\n" + text).restrictions == std::vector<std::string>{"a.hcl:2: " + name});
}

TEST_CASE("settings that leave Consul's API open are no restrictions") {
  for (const std::string text :
       {R"(acl { enabled = true tokens { default = "t" } })", R"(acl { default_policy = "deny" })",
        R"(acl { enabled = true default_policy = "allow" })", R"(encrypt = "k" verify_outgoing = true)",
        R"(acl_datacenter = "dc1" acl { enabled = false default_policy = "deny" })", "acl = 1 tls = [1]",
        R"(verify_incoming = "false")", "tls { internal_rpc { verify_incoming = true } }",
        "http_config { block_endpoints = [] }", R"(node_meta { verify_incoming = "true" })"})
    CHECK(one_file(text).restrictions.empty());
}

TEST_CASE("restrictions are those of all files together") {
  const auto count = [](const std::string& first, const std::string& second) {
    return parse_service_files({{"a.hcl", first}, {"b.hcl", second}})->restrictions.size();
  };
  CHECK(count("acl { enabled = true }", R"(acl { default_policy = "deny" })") == 1);
  CHECK(count(R"(acl { enabled = true default_policy = "deny" })", "acl { enabled = false }") == 0);
  CHECK(count("verify_incoming = true", "verify_incoming = false") == 0);
  CHECK(count(R"(http_config { block_endpoints = ["/"] })", "http_config { block_endpoints = [] }") == 1);
}

TEST_CASE("an empty file causes a warning") {
  CHECK(one_file("\n").warnings == std::vector<std::string>{"a.hcl:1: the file is empty"});
}

TEST_CASE("an extension may have capitals") {
  for (const FileText& file : {FileText{"a.HCL", R"(service { name = "web" })"},
                               FileText{"a.Json", R"({"service": {"name": "web"}})"}}) {
    CHECK(has_service_file_extension(file.path));
    const ServiceFiles files = one_file(file.text, file.path);
    CHECK((files.warnings.empty() && files.services.contains("web")));
  }
}

TEST_CASE("only a converted or renamed copy of a file may repeat its IDs") {
  const FileText hcl{"a.hcl", R"(service { name = "web" })"};
  const std::string json = R"({"service": {"name": "web", "port": 2}})";
  CHECK(parse_service_files({hcl, {"a.json", json}})->services.at("web").port == 2);
  CHECK(parse_service_files({{"A.HCL", hcl.text}, {"a.hcl", json}})->services.at("web").port == 2);
  CHECK_THAT(error_of({{"a.hcl", hcl.text + hcl.text}}), Catch::Contains("occurs twice"));
  CHECK(error_of({hcl, {"b.json", json}}) == R"(b.json:1: the ID "web" occurs twice, also at a.hcl:1)");
}

}  // namespace
}  // namespace paddock::agent
