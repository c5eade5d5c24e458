#include "server/config/settings/settings.h"

#include <catch2/catch.hpp>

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

// The simulator and the unit tests use the options without a configuration.
TEST_CASE("the core modules' options start with the server's defaults") {
  const Settings settings = settings_with("paddock.etcd.port=2379");
  const auto same = [](const auto& configured, auto... fields) {
    const std::decay_t<decltype(configured)> initial{};
    return std::vector<bool>{(configured.*fields == initial.*fields)...} ==
           std::vector(sizeof...(fields), true);
  };
  using Engine = zab::EngineOptions;
  CHECK(same(settings.replica.engine, &Engine::tick_ms, &Engine::unreachable_ms, &Engine::stall_ms,
             &Engine::commit_cache_count, &Engine::snapshot_syncs, &Engine::diff_syncs,
             &Engine::last_counter));
  CHECK(same(settings.replica.engine.priority, &zab::PriorityOptions::delay_ms));
  using Replica = replica::ReplicaOptions;
  CHECK(same(settings.replica, &Replica::container_check_interval_ms, &Replica::container_max_per_minute));
  using ZooKeeper = zookeeper::Options;
  CHECK(same(settings.zookeeper, &ZooKeeper::global_outstanding_limit, &ZooKeeper::min_session_timeout_ms,
             &ZooKeeper::max_session_timeout_ms, &ZooKeeper::transparent_failover));
  using Throttle = zookeeper::ThrottleOptions;
  CHECK(same(settings.zookeeper.connection_throttle, &Throttle::fill_time_ms, &Throttle::fill_count,
             &Throttle::freeze_time_ms, &Throttle::drop_increase, &Throttle::drop_decrease,
             &Throttle::decrease_ratio, &Throttle::new_session_weight, &Throttle::local_session_weight,
             &Throttle::renewed_session_weight));
  CHECK(same(settings.zookeeper.large_requests, &zookeeper::LargeRequestOptions::max_bytes));
  CHECK(same(settings.zookeeper.answers, &zookeeper::AnswerLimits::usual_bytes));
  using Etcd = etcd::ServiceOptions;
  CHECK(same(settings.etcd.service, &Etcd::quota_bytes, &Etcd::max_request_bytes, &Etcd::max_txn_ops,
             &Etcd::progress_interval_ms, &Etcd::request_timeout_ms, &Etcd::token_ttl_ms,
             &Etcd::bcrypt_cost));
  CHECK(same(settings.store, &store::StoreOptions::checkpoint_tail_bytes));
  CHECK(same(settings.store.wal, &store::WalOptions::segment_bytes));
  CHECK(same(settings.scrub, &store::ScrubOptions::interval_s, &store::ScrubOptions::bytes_per_s));
}
