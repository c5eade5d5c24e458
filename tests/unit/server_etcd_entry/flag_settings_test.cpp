// The flags that no other unit test passes. tests/shell/options.py fails if a flag of the help has no test.
#include <catch2/catch.hpp>

#include "server/config/config.h"
#include "server/etcd_entry/translate.h"

namespace paddock::etcd_entry {
namespace {

Result<Translation> translation_of_line(const std::string& line) {
  return translate(parse_arguments(config::split_options(line))->flags, {}, {});
}

TEST_CASE("a flag sets the key that has its effect") {
  const std::string peers =
      "--name=a --initial-cluster=a=https://h1:2380,b=https://h2:2380 --listen-peer-urls=https://0.0.0.0:2380"
      " --peer-cert-file=p.crt --peer-key-file=p.key";
  const auto [line, key, value] = GENERATE_COPY(table<std::string, std::string, std::string>({
      {"--wal-dir=/wal", "dataLogDir", "/wal"},
      {"--listen-client-http-urls=http://127.0.0.1:7001", "paddock.etcd.listenUrls", "127.0.0.1:7001"},
      {"--advertise-client-urls=http://h1:7002", "paddock.etcd.advertiseClientUrl", "http://h1:7002"},
      {"--listen-metrics-urls=http://127.0.0.1:7003", "paddock.etcd.metricsUrls", "127.0.0.1:7003"},
      {"--experimental-compact-hash-check-enabled=true", "paddock.scrub.intervalSeconds", "3600"},
      {"--max-learners=7", "paddock.etcd.maxLearners", "7"},
      {"--strict-reconfig-check=false", "paddock.etcd.strictReconfigCheck", "false"},
      {"--bcrypt-cost=12", "paddock.etcd.bcryptCost", "12"},
      {"--max-concurrent-streams=77", "paddock.etcd.maxStreams", "77"},
      {"--enable-grpc-gateway=false", "paddock.etcd.gateway", "false"},
      {"--unsafe-no-fsync", "forceSync", "no"},
      {"--log-outputs=/var/log/etcd.log", "paddock.log.file", "/var/log/etcd.log"},
      {"--debug", "paddock.log.level", "debug"},
      {peers + " --election-timeout=4000", "paddock.leaderStallMs", "6000"},
      {peers + " --peer-client-key-file=p.key", "ssl.quorum.keyStore.keyLocation", "p.key"},
      {peers + " --peer-skip-client-san-verification", "ssl.quorum.clientHostnameVerification", "false"},
      {peers + " --tls-min-version=TLS1.3", "ssl.quorum.enabledProtocols", "TLSv1.3"},
  }));
  CAPTURE(line);
  auto result = translation_of_line(line);
  REQUIRE((result ? "accepted" : result.fault().message) == "accepted");
  CHECK_THAT(result->settings[key], Catch::Contains(value));
}

TEST_CASE("a flag that restricts peers or clients in a way that Paddock lacks stops the start") {
  const std::string flag = GENERATE("--client-cert-allowed-hostname", "--discovery-endpoints",
                                    "--discovery-token", "--peer-cert-allowed-hostname", "--peer-crl-file");
  const auto result =
      translation_of_line(flag + "=a --name=a --initial-cluster=a=http://h1:2380,b=http://h2:2380");
  REQUIRE_FALSE(result);
  CHECK_THAT(result.fault().message, Catch::StartsWith(flag + " is not supported"));
}

}  // namespace
}  // namespace paddock::etcd_entry
