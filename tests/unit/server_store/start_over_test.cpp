#include <catch2/catch.hpp>
#include <vector>

#include "protocol/txn/txn.h"
#include "server/store/directory/epoch_file.h"
#include "server/store/store_opening.h"
#include "tests/support/disks/faulty_env.h"

namespace paddock::store {
namespace {

void log_one_closed_session(Env& env, const StoreOptions& options) {
  znode::State state({});
  const auto opened = open_store(env, options, state);
  REQUIRE(opened.ok());
  std::vector<Append> records;
  Zxid zxid = Zxid::of(1, 0);
  const auto add = [&](client::OpCode type, const txn::TxnBody& body) {
    zxid = zxid.next();
    records.push_back(
        {{}, zxid, Bytes(txn::encode_txn({{5, 0, zxid.value, 1, static_cast<int32_t>(type)}, body, {}}))});
  };
  add(client::OpCode::create_session, txn::CreateSessionTxn{4000});
  add(client::OpCode::close_session, txn::CloseSessionTxn{});
  REQUIRE(write_epochs(env, opened->directories.data, {1, 1}).ok());
  REQUIRE(opened->wal->append_group(records, {zxid}, {}).ok());
}

}  // namespace

TEST_CASE("a crash while a member quarantines data with only sessions leaves it empty, and not damaged") {
  StoreOptions options;
  options.data_dir = "/data";
  options.data_log_dir = GENERATE(as<std::string>(), "", "/log");
  options.wal.segment_bytes = 16384;
  options.is_standalone_lineage = [](std::string_view) { return true; };
  FaultyEnv standalone;
  log_one_closed_session(standalone, options);
  options.ensemble = true;
  for (uint64_t cut = 1;; ++cut) {
    const auto env = standalone.after_crash(Fate::keep_all());
    env->cut_power_at(env->operations() + cut);
    znode::State interrupted({});
    (void)open_store(*env, options, interrupted);
    if (!env->failed()) break;
    for (const Fate& fate : {Fate::keep_all(), Fate::lose_all()}) {
      const auto after = env->after_crash(fate);
      znode::State state({});
      const auto opened = open_store(*after, options, state);
      INFO(cut << ": " << (opened.ok() ? opened->recovered.damage : opened.fault().message));
      REQUIRE(opened.ok());
      CHECK(opened->recovered.empty);
      CHECK(opened->recovered.damage.empty());
    }
  }
}

}  // namespace paddock::store
