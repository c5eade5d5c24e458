#include "client/program/offline/damaged_data.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "client/program/offline/history_files.h"
#include "client/program/offline/stopped_store.h"
#include "protocol/txn/txn.h"
#include "server/inspect/overlay_env.h"
#include "server/recovery/accepted_copy.h"
#include "server/store/directory/directory_move.h"
#include "server/store/directory/server_id_file.h"
#include "server/store/directory/survey.h"
#include "server/store/store_opening.h"

namespace paddock::client::tools {
namespace {

Result<store::OpenedStore> open_with_repairs(store::Env& env, const store::DataDirs& dirs,
                                             const store::StoreDirectories& store, znode::State& state) {
  store::StoreOptions options;
  options.data_dir = dirs.data_dir;
  options.data_log_dir = dirs.log_dir;
  options.repairs = true;
  return store::open_store_for_tool(env, options, state, store);
}

Status read_damaged(DamagedData& damaged) {
  inspect::OverlayEnv env;
  znode::State state(options_for_any_tree());
  // ZooKeeper's files in the server's directories are unrelated to this data.
  const auto opened = open_with_repairs(env, {damaged.store.data, damaged.store.log}, damaged.store, state);
  if (!opened.ok()) return opened.fault();
  const store::Recovered& recovered = opened->recovered;
  if (recovered.empty) return make_fault("it holds no data");
  for (const store::Append& record : recovered.tail) {
    if (record.zxid > recovered.commit_point) break;
    const auto txn = txn::decode_txn(record.txn.view());
    if (!txn.ok()) return txn.fault();
    state.apply(*txn);
  }
  describe_state(damaged.held, state, recovered.epochs.current, recovered.lineage);
  damaged.has_corrupt_old_log = !opened->repaired.empty();
  return ok_status();
}

// Earlier versions numbered the two directories separately. An interrupted command may have moved the log.
std::vector<std::string> logs_for(const store::DataDirs& place, const std::string& name) {
  const std::string moved = place.store(name).log;
  if (place.has_log_dir() && !entries_with_prefix(moved, "").empty()) return {moved};
  std::vector<std::string> logs = {place.store().subdirectory(name).log};
  if (!place.has_log_dir()) return logs;
  const std::vector<std::string> others = entries_with_prefix(place.store().log, store::kQuarantinePrefix);
  const std::vector<std::string> with_data = names_damaged(place);
  const bool has_namesake = std::ranges::count(others, name) > 0;
  for (const std::string& other : others) {
    // The log of another quarantine can fit the checkpoint too, and would hide the real log's lost end.
    const bool is_later = other.size() != name.size() ? other.size() > name.size() : other > name;
    if (!has_namesake || (is_later && std::ranges::count(with_data, other) == 0))
      logs.push_back(place.store().subdirectory(other).log);
  }
  return logs;
}

// An entry that cannot be moved stays with the replaced data.
void carry_over_quarantine(const std::string& from, const std::string& to) {
  for (const std::string& name : entries_with_prefix(from, "")) {
    const std::string target = fmt::format("{}/{}", to, name);
    const auto is_taken = store::posix_env().exists(target);
    if (store::is_quarantined(name) && is_taken.ok() && !*is_taken)
      std::ignore = store::move_durably(store::posix_env(), fmt::format("{}/{}", from, name), target);
  }
}

}  // namespace

std::vector<std::string> names_damaged(const store::DataDirs& place) {
  return entries_with_prefix(place.store().data, store::kQuarantinePrefix);
}

DamagedData examine_damaged(const store::DataDirs& place, const std::string& name) {
  DamagedData damaged{name, place.store().subdirectory(name), {}};
  damaged.held.where = damaged.store.data;
  std::string trouble;
  for (std::string& log : logs_for(place, name)) {
    damaged.store.log = std::move(log);
    const Status read = read_damaged(damaged);
    if (read.ok()) return damaged;
    if (trouble.empty()) trouble = read.fault().message;
  }
  const auto entries = store::list_directory(store::posix_env(), damaged.store.data);
  const bool may_be_elsewhere = place.log_dir.empty() && entries.ok() && !entries->has_log();
  damaged.held.trouble = fmt::format("not usable: {}{}", trouble,
                                     may_be_elsewhere ? "; name a separate dataLogDir with --log-dir" : "");
  return damaged;
}

// The data first becomes paddock-<name>, from where bring_back() takes it even after an interruption.
Result<std::string> bring_back_damaged(const store::DataDirs& place, const DamagedData& damaged) {
  store::Env& env = store::posix_env();
  const store::StoreDirectories own = place.store();
  const store::StoreDirectories aside = place.store(damaged.name);
  Status done = expect_stopped(place);
  const auto id = store::read_server_id(env, own.data);
  if (done.ok() && id) done = store::write_server_id(env, damaged.store.data, *id);
  if (done.ok() && place.has_log_dir() && damaged.store.log != aside.log)
    done = store::move_durably(store::posix_env(), damaged.store.log, aside.log);
  if (done.ok()) done = store::move_durably(store::posix_env(), damaged.store.data, aside.data);
  if (!done.ok()) return done.fault();
  auto replaced = bring_back(place, damaged.name);
  if (!replaced.ok()) return replaced;
  carry_over_quarantine(place.store(*replaced).data, own.data);
  if (place.has_log_dir()) carry_over_quarantine(place.store(*replaced).log, own.log);
  give_to_owner(place, own);
  // The server would quarantine the data again because of those segments.
  if (damaged.has_corrupt_old_log) {
    znode::State state(options_for_any_tree());
    const auto opened = open_with_repairs(env, place, own, state);
    give_to_owner(place, own);
    if (!opened.ok()) return opened.fault();
  }
  return replaced;
}

Result<store::LiveCopy> accept_copy_at(const store::DataDirs& place) {
  store::Env& env = store::posix_env();
  const auto entries = store::list_directory(env, place.store().data);
  if (!entries.ok()) return entries.fault();
  const std::vector<std::string> names = names_damaged(place);
  const auto newest = std::ranges::max_element(
      names, {}, [](const std::string& name) { return std::pair(name.size(), name); });
  const bool is_quarantined = entries->has(store::kDamageFile) && newest != names.end();
  const store::StoreDirectories store = is_quarantined ? place.store().subdirectory(*newest) : place.store();
  auto copy = [&]() -> Result<store::LiveCopy> {
    const auto locks = store::lock_existing(env, place.store());
    return locks.ok() ? recovery::accept_copy(env, store) : locks.fault();
  }();
  give_to_owner(place, place.store());
  if (!copy.ok() || !is_quarantined) return copy;
  const DamagedData damaged = examine_damaged(place, *newest);
  if (!damaged.held.trouble.empty()) return make_fault("{} is {}", damaged.held.where, damaged.held.trouble);
  const auto replaced = bring_back_damaged(place, damaged);
  if (!replaced.ok()) return replaced.fault();
  return copy;
}

}  // namespace paddock::client::tools
