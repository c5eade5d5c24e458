#include "server/etcd_entry/flags.h"

#include <catch2/catch.hpp>

#include "server/etcd_entry/config_file.h"

namespace paddock::etcd_entry {
namespace {

using Catch::Contains;

std::string error_of(const auto& result) {
  return result ? "no error" : result.fault().message;
}

Result<Flags> flags_in_file(const std::string& text) {
  std::vector<std::string> notices;
  return parse_config_file(text, "etcd.yml", notices);
}

TEST_CASE("flags have the syntax of Go's flag package") {
  const auto parsed =
      parse_arguments({"-name", "first", "--name=last", "--data-dir", "--odd", "-client-cert-auth",
                       "--pre-vote=F", "--max-txn-ops=0x10", "--snapshot=x", "--", "--version"});
  REQUIRE(parsed);
  CHECK(parsed->flags.text("name") == "last");
  CHECK(parsed->flags.text("data-dir") == "--odd");
  CHECK(parsed->flags.is_on("client-cert-auth"));
  CHECK(parsed->flags.text("pre-vote") == "false");
  CHECK(parsed->flags.number("max-txn-ops") == 16);
  CHECK(parsed->operand == "--version");
  CHECK(parse_arguments({"--client-cert-auth", "false"})->operand == "false");
  CHECK(parse_arguments({"-h", "--unknown"})->wants_help);
}

TEST_CASE("a flag that etcd rejects is rejected") {
  CHECK(error_of(parse_arguments({"--nmae=a"})) == "flag provided but not defined: -nmae");
  CHECK(error_of(parse_arguments({"--experimental-name=a"})) ==
        "flag provided but not defined: -experimental-name");
  CHECK(error_of(parse_arguments({"--name"})) == "flag needs an argument: -name");
  CHECK(error_of(parse_arguments({"---name=a"})) == "bad flag syntax: ---name=a");
  for (const char* word : {"--quota-backend-bytes=8G", "--snapshot-count=-1", "--pre-vote=yes",
                           "--max-wals=", "--watch-progress-notify-interval=5"}) {
    CHECK_THAT(error_of(parse_arguments({word})), Contains("invalid value"));
  }
}

TEST_CASE("durations have Go's syntax") {
  CHECK(parse_duration_ms("1h30m") == 5'400'000);
  CHECK(parse_duration_ms(".5s250ms") == 750);
  CHECK(parse_duration_ms("-2000us") == -2);
  CHECK(parse_duration_ms("0") == 0);
  for (const char* text : {"", "5", "s", "1d", "1..2s", "1 s", "9999999999h"})
    CHECK(!parse_duration_ms(text));
}

TEST_CASE("variables set flags, but must not repeat one") {
  std::vector<std::string> notices;
  Flags flags = parse_arguments({"--name=a"})->flags;
  REQUIRE(add_variables({{"ETCD_DATA_DIR", "/data"},
                         {"ETCD_EXPERIMENTAL_WATCH_PROGRESS_NOTIFY_INTERVAL", "5s"},
                         {"ETCD_MAX_WALS", ""},
                         {"ETCD_PORT", "tcp://10.0.0.1:2379"},
                         {"ETCD_VERSION", "3.5.0"},
                         {"ETCDCTL_API", "3"}},
                        flags, notices));
  CHECK(flags.text("data-dir") == "/data");
  CHECK(flags.text("watch-progress-notify-interval") == "5s");
  CHECK(!flags.has("max-wals"));
  CHECK(!flags.has("version"));
  CHECK(notices == std::vector<std::string>{"unrecognized environment variables: ETCD_PORT"});
  CHECK_THAT(error_of(add_variables({{"ETCD_NAME", ""}}, flags, notices)),
             Contains("conflicting environment variable ETCD_NAME"));
  CHECK_THAT(error_of(add_variables({{"ETCD_MAX_WALS", "x"}}, flags, notices)),
             Contains("for ETCD_MAX_WALS"));
}

TEST_CASE("a configuration file in YAML or JSON sets the same flags") {
  const std::string yaml =
      "# comment\r\nname: 'a'\r\nwal-dir:\r\nquota-backend-bytes: 8.589934592e+09\r\nlog-outputs: "
      "[stderr]\r\n"
      "watch-progress-notify-interval: 5000000000\r\nnmae: x\r\ncipher-suites:\r\n  - A\r\n  - B\r\n"
      "client-transport-security:\r\n  cert-file: &file c.crt\r\n  client-cert-auth: yes\r\n"
      "peer-transport-security:\r\n  cert-file: *file\r\n  allowed-cn: [x]\r\n";
  const std::string json =
      "{\n\t\"name\": \"a\", \"wal-dir\": null, \"quota-backend-bytes\": 8589934592, \"nmae\": {},\n"
      R"("watch-progress-notify-interval": 5000000000, "cipher-suites": ["A", "B"],)"
      R"("client-transport-security": {"cert-file": "c.crt", "client-cert-auth": true},)"
      R"("peer-transport-security": {"cert-file": "c.crt", "allowed-cn": ["x"]}})";
  for (const std::string& text : {yaml, json}) {
    std::vector<std::string> notices;
    const auto flags = parse_config_file(text, "etcd.yml", notices);
    REQUIRE(error_of(flags) == "no error");
    CHECK(flags->text("name") == "a");
    CHECK(!flags->has("wal-dir"));
    CHECK(flags->number("quota-backend-bytes") == int64_t{8} << 30);
    CHECK(parse_duration_ms(flags->text("watch-progress-notify-interval")) == 5000);
    CHECK(flags->text("cipher-suites") == "A,B");
    CHECK(flags->is_on("client-cert-auth"));
    CHECK(flags->text("peer-cert-file") == "c.crt");
    CHECK(flags->text("peer-cert-allowed-cn") == "x");
    CHECK(notices == std::vector<std::string>{"etcd.yml: unknown keys: nmae"});
  }
}

TEST_CASE("a mistake in a configuration file is reported with its line") {
  CHECK(flags_in_file("# nothing\n"));
  CHECK_THAT(error_of(flags_in_file("name: a\nmax-wals: many\n")), Contains("etcd.yml:2: max-wals"));
  CHECK_THAT(error_of(flags_in_file("name: a\n\tdata-dir: b\n")), Contains("etcd.yml:2: it is neither"));
  CHECK_THAT(error_of(flags_in_file("ETCD_NAME=a\n")), Contains("etcd.yml:1: expected keys"));
  CHECK_THAT(error_of(flags_in_file("name: {a: b}\n")), Contains("expected a value"));
  CHECK_THAT(error_of(flags_in_file("<<: {name: b}\n")), Contains("merge keys"));
  CHECK_THAT(error_of(flags_in_file(std::string(60'000, '['))), Contains("brackets"));
  std::string repeated = "name: [&a " + std::string(30'000, 'x');
  for (int i = 0; i < 5000; ++i) repeated += ",*a";
  CHECK_THAT(error_of(flags_in_file(repeated + "]")), Contains("too much text"));
}

}  // namespace
}  // namespace paddock::etcd_entry
