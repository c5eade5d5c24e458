// The directories of a recorded Java server, and starts on them.
#pragma once

#include <catch2/catch.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "server/store/java/java_log.h"
#include "server/store/store_opening.h"
#include "tests/support/disks/faulty_env.h"
#include "tests/support/records/samples.h"
#include "znode/state.h"

namespace paddock::store {

// The recorded server had TTL nodes switched on.
inline znode::Options java_options() {
  znode::Options options;
  options.extended_types = true;
  return options;
}

inline StoreOptions takeover_options(const std::string& log = "/log") {
  StoreOptions options;
  options.data_dir = "/data";
  options.data_log_dir = log;
  options.wal = {.segment_bytes = 8192, .sync = true, .stamp = 5};
  options.checkpoint = {.delta_bytes = 64 << 10};
  return options;
}

inline std::string recorded(std::string_view title) {
  return tests::sample_named(tests::load_samples("disk.txt"), title).bytes;
}

// The recorded server as it was stopped: a snapshot at its start, one later, and its log.
inline void put_java_data(FaultyEnv& env, const std::string& log = "/log") {
  REQUIRE(env.make_directories("/data/version-2").ok());
  REQUIRE(env.make_directories(log + "/version-2").ok());
  env.overwrite("/data/version-2/snapshot.0", recorded("snapshot file snapshot.0,"));
  env.overwrite(log + "/version-2/log.1", recorded("log file log.1") + std::string(500, '\0'));
}

inline znode::StateChecksum checksum_after_whole_log() {
  znode::State state(java_options());
  const std::string log = recorded("log file log.1");
  for (const JavaLogEntry& entry : *read_java_log(log)) state.apply(*txn::decode_txn(entry.txn));
  return state.checksum();
}

// Apache ZooKeeper up to 3.5, and later ones, find a snapshot there that they cannot read.
inline bool is_guarded(Env& env, const std::string& version_2) {
  const auto names = env.list(version_2);
  REQUIRE(names.ok());
  return *names ==
         std::vector<std::string>{"snapshot.+0", "snapshot.+0.the-data-is-in-paddock-now--read-this-file"};
}

// A start as an ensemble of one makes it: all that is logged counts.
struct Start {
  explicit Start(Env& env, const StoreOptions& options = takeover_options()) {
    auto opened = open_store(env, options, state);
    if (!opened.ok()) {
      fault = opened.fault().message;
      return;
    }
    recovered = opened->recovered;
    for (const Append& record : recovered.tail) state.apply(*txn::decode_txn(record.txn.view()));
  }
  znode::State state{java_options()};
  Recovered recovered;
  std::string fault;
};

}  // namespace paddock::store
