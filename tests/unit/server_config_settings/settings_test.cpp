#include "server/config/settings/settings.h"

#include <boost/core/demangle.hpp>
#include <boost/pfr/core.hpp>
#include <catch2/catch.hpp>
#include <type_traits>
#include <utility>

#include "protocol/base/check.h"
#include "protocol/base/text.h"
#include "server/config/settings/setting_changes.h"

using namespace paddock;

namespace {

constexpr const char* kStandalone = "dataDir=/d\nclientPort=2181\n";

config::Config config_with(const std::string& lines) {
  auto config = config::parse_config(kStandalone + lines, "zoo.cfg", {});
  if (!config) FAIL(config.fault().message);
  return std::move(*config);
}

Settings settings_with(const std::string& lines) {
  auto settings = settings_of(config_with(lines));
  if (!settings) FAIL(settings.fault().message);
  return std::move(*settings);
}

template <class T>
const T& present(const std::optional<T>& part) {
  PADDOCK_CHECK(part.has_value(), "the settings lack a part");
  return *part;
}

template <class T>
void expect_initial_value(size_t field_number, const T& configured, const T& initial) {
  CAPTURE(field_number);
  if constexpr (std::is_scalar_v<T> || std::is_same_v<T, std::string>) CHECK((configured == initial));
}

// Compares every number, flag and text of a struct, also one that is added later, but no nested struct.
// `computed` are the fields whose values follow from other settings or from the machine.
template <class Options>
void expect_initial_values(const Options& configured, auto... computed) {
  Options initial{};
  ((initial.*computed = configured.*computed), ...);
  INFO(boost::core::demangle(typeid(Options).name()));
  [&]<size_t... Index>(std::index_sequence<Index...>) {
    (expect_initial_value(Index + 1, boost::pfr::get<Index>(configured), boost::pfr::get<Index>(initial)),
     ...);
  }
  (std::make_index_sequence<boost::pfr::tuple_size_v<Options>>());
}

}  // namespace

TEST_CASE("a setting has its default, its strict default, or the operator's value") {
  CHECK(settings_with("").clients.max_total == 0);
  CHECK(settings_with("paddock.hardening=strict").clients.max_total == 10000);
  CHECK(settings_with("paddock.hardening=strict\nmaxCnxns=0").clients.max_total == 0);
  CHECK_FALSE(settings_with("").confined);
  CHECK(settings_with("paddock.hardening=strict").confined);
  CHECK(settings_of(config_with("maxCnxns=-1")).fault().message ==
        "zoo.cfg:3: maxCnxns: -1 is not from 0 to 2147483647");
}

TEST_CASE("a reload applies the keys that are declared so") {
  const std::vector<SettingChange> expected = {{"cnxTimeout", "", "1", false}, {"maxCnxns", "", "2", true}};
  CHECK(setting_changes(config_with(""), config_with("cnxTimeout=1\nmaxCnxns=2")) == expected);
}

TEST_CASE("every declared default is a valid value of its key") {
  using config::ValueKind;
  for (const config::KnownKey& key : config::known_keys()) {
    for (const auto& value : {key.default_value, key.strict_default}) {
      if (!value) continue;
      CAPTURE(key.name, *value);
      if (key.kind == ValueKind::flag || key.kind == ValueKind::boolean)
        CHECK((value == "true" || value == "false"));
      if (key.kind != ValueKind::number && key.kind != ValueKind::property_number) continue;
      const auto number = parse_number(*value);
      CHECK((number && *number >= key.range.least && *number <= key.range.most));
    }
  }
}

// The simulator and the unit tests use the options without a configuration. Their modules cannot include the
// table of keys.
TEST_CASE("the core modules' options start with the server's defaults") {
  const Settings settings = settings_with("paddock.maxMemoryMiB=0\npaddock.etcd.port=2379");
  expect_initial_values(settings.znode, &znode::Options::max_txn_bytes);
  expect_initial_values(settings.znode.limits);
  expect_initial_values(settings.replica);
  // Only a server that reconfigures numbers its first configuration.
  expect_initial_values(settings.replica.engine, &zab::EngineOptions::max_txn_bytes,
                        &zab::EngineOptions::numbers_first_config);
  expect_initial_values(settings.replica.engine.priority);
  expect_initial_values(settings.zookeeper);
  expect_initial_values(settings.zookeeper.access);
  expect_initial_values(settings.zookeeper.connection_throttle);
  expect_initial_values(settings.zookeeper.large_requests);
  expect_initial_values(settings.zookeeper.request_throttle);
  expect_initial_values(settings.zookeeper.limits);
  expect_initial_values(settings.zookeeper.answers, &zookeeper::AnswerLimits::max_bytes);
  expect_initial_values(settings_with("paddock.keeperExtensions=true").zookeeper.answers);
  expect_initial_values(settings.etcd.service, &etcd::ServiceOptions::enabled,
                        &etcd::ServiceOptions::client_url, &etcd::ServiceOptions::lone_peer_url);
  expect_initial_values(settings.store, &store::StoreOptions::data_dir, &store::StoreOptions::data_log_dir);
  expect_initial_values(settings.store.wal);
  expect_initial_values(settings.scrub);
}

TEST_CASE("the options of the ports and the logs start with the server's defaults") {
  const Settings settings =
      settings_with("paddock.maxMemoryMiB=0\npaddock.etcd.port=2379\npathStats.enabled=true");
  expect_initial_values(settings.clients);
  expect_initial_values(settings.admin, &AdminSettings::host_name, &AdminSettings::services_path);
  expect_initial_values(present(settings.admin.commands), &http::HttpPort::address, &http::HttpPort::port);
  expect_initial_values(settings.etcd);
  expect_initial_values(present(settings.etcd.port));
  const etcd::port::Limits etcd_limits;
  CHECK(present(settings.etcd.port).limits.max_streams == etcd_limits.max_streams);
  CHECK(present(settings.etcd.port).limits.max_message_bytes == etcd_limits.max_message_bytes);
  expect_initial_values(settings.discovery);
  expect_initial_values(present(settings.path_log));
  expect_initial_values(log_options(config_with("")).value());
}

TEST_CASE("the options between servers start with the server's defaults") {
  config::Config config = config_with("sslQuorum=true\npaddock.followMovedPeers=false");
  config.server_id = 1;
  config.membership = zab::membership_of_one(ServerId{1});
  std::vector<std::string> ignored;
  const PeerSettings peers = peer_settings_of(config, ignored).value();
  using Election = net::ElectionMeshOptions;
  expect_initial_values(peers.election, &Election::hello_timeout_ms, &Election::max_half_open);
  using Learners = net::LearnerLinksOptions;
  expect_initial_values(peers.learners, &Learners::max_buffer, &Learners::max_half_open,
                        &Learners::low_water_bytes);
  expect_initial_values(present(peers.security));
  expect_initial_values(present(peers.security).tls, &net::TlsOptions::prefix, &net::TlsOptions::is_for_peers,
                        &net::TlsOptions::needs_revocation_source);
}
