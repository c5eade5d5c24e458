#include "client/tools/damaged_data.h"

#include <algorithm>
#include <filesystem>
#include <system_error>
#include <tuple>
#include <utility>

#include "client/tools/stopped_store.h"
#include "protocol/txn/txn.h"
#include "server/inspect/overlay_env.h"
#include "server/store/directory/damage.h"
#include "server/store/directory/directory_move.h"
#include "server/store/directory/server_id_file.h"
#include "server/store/store_opening.h"

namespace paddock::client::tools {
namespace {

bool has_separate_log(const ServerPlace& place) {
  std::error_code unknown;
  return !place.log_dir.empty() && !std::filesystem::equivalent(place.log_dir, place.data_dir, unknown);
}

std::vector<std::string> entries_of(const std::string& directory) {
  auto names = store::posix_env().list(directory);
  return names.ok() ? std::move(*names) : std::vector<std::string>();
}

std::vector<std::string> damaged_in(const std::string& directory) {
  std::vector<std::string> names = entries_of(directory + "/paddock");
  std::erase_if(names, [](const std::string& name) { return !name.starts_with(store::kDamagedPrefix); });
  return names;
}

Result<store::OpenedStore> open_with_repairs(store::Env& env, const ServerPlace& place,
                                             const std::string& name, znode::State& state) {
  store::StoreOptions options;
  options.data_dir = place.data_dir;
  options.data_log_dir = has_separate_log(place) ? place.log_dir : "";
  options.repairs = true;
  return store::open_store(env, options, state, store::OpenFor::exporting, name);
}

Status read_damaged(DamagedData& damaged, const std::string& directory) {
  const std::string::size_type slash = directory.rfind('/');
  inspect::OverlayEnv env;
  znode::State state(options_for_any_tree());
  const auto opened = damaged.log_directory.empty()
                          ? open_with_repairs(env, {directory.substr(0, slash), ""}, damaged.name, state)
                          : open_with_repairs(env, {directory, damaged.log_directory}, ".", state);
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
std::vector<std::string> logs_for(const ServerPlace& place, const std::string& name) {
  if (!has_separate_log(place)) return {""};
  std::vector<std::string> logs;
  const std::string moved = fmt::format("{}/paddock-{}", place.log_dir, name);
  if (!entries_of(moved).empty()) return {moved};
  logs.push_back(fmt::format("{}/paddock/{}", place.log_dir, name));
  const std::vector<std::string> others = damaged_in(place.log_dir);
  const std::vector<std::string> with_data = names_damaged(place);
  const bool has_namesake = std::ranges::count(others, name) > 0;
  for (const std::string& other : others) {
    // The log of another quarantine can fit the checkpoint too, and would hide the real log's lost end.
    const bool is_later = other.size() != name.size() ? other.size() > name.size() : other > name;
    if (has_namesake && (!is_later || std::ranges::count(with_data, other) > 0)) continue;
    logs.push_back(fmt::format("{}/paddock/{}", place.log_dir, other));
  }
  return logs;
}

Status move_durably(const std::string& from, const std::string& to) {
  store::Env& env = store::posix_env();
  Status done = store::move_entry(env, from, to);
  if (done.ok()) done = env.sync_directory(std::filesystem::path(to).parent_path());
  return done.ok() ? env.sync_directory(std::filesystem::path(from).parent_path()) : done;
}

// An entry that cannot be moved stays with the replaced data.
void carry_over_quarantine(const std::string& directory, const std::string& replaced) {
  const std::string from = fmt::format("{}/paddock-{}", directory, replaced);
  for (const std::string& name : entries_of(from)) {
    const std::string to = fmt::format("{}/paddock/{}", directory, name);
    const auto is_taken = store::posix_env().exists(to);
    if (store::is_quarantined(name) && is_taken.ok() && !*is_taken)
      std::ignore = move_durably(fmt::format("{}/{}", from, name), to);
  }
}

}  // namespace

std::vector<std::string> names_damaged(const ServerPlace& place) {
  return damaged_in(place.data_dir);
}

DamagedData examine_damaged(const ServerPlace& place, const std::string& name) {
  const std::string directory = fmt::format("{}/paddock/{}", place.data_dir, name);
  DamagedData damaged{name, {}, {}};
  damaged.held.where = directory;
  std::string trouble;
  for (std::string& log : logs_for(place, name)) {
    damaged.log_directory = std::move(log);
    const Status read = read_damaged(damaged, directory);
    if (read.ok()) return damaged;
    // The first sentence names the defect. The rest is advice for a server that fails to start.
    if (trouble.empty()) trouble = read.fault().message.substr(0, read.fault().message.find(". "));
  }
  const auto has_log = store::holds_log(store::posix_env(), directory);
  const bool may_be_elsewhere = place.log_dir.empty() && has_log.ok() && !*has_log;
  damaged.held.trouble = fmt::format("not usable: {}{}", trouble,
                                     may_be_elsewhere ? "; name a separate dataLogDir with --log-dir" : "");
  return damaged;
}

// The data first becomes paddock-<name>, from where bring_back() takes it even after an interruption.
Result<std::string> bring_back_damaged(const ServerPlace& place, const DamagedData& damaged) {
  store::Env& env = store::posix_env();
  const std::string data = fmt::format("{}/paddock-{}", place.data_dir, damaged.name);
  const std::string log = fmt::format("{}/paddock-{}", place.log_dir, damaged.name);
  Status done = expect_stopped(place);
  const auto id = store::read_server_id(env, place.data_dir + "/paddock");
  if (done.ok() && id) done = store::write_server_id(env, damaged.held.where, *id);
  if (done.ok() && !damaged.log_directory.empty() && damaged.log_directory != log)
    done = move_durably(damaged.log_directory, log);
  if (done.ok()) done = move_durably(damaged.held.where, data);
  if (!done.ok()) return done.fault();
  auto replaced = bring_back(place, damaged.name);
  if (!replaced.ok()) return replaced;
  carry_over_quarantine(place.data_dir, *replaced);
  if (has_separate_log(place)) carry_over_quarantine(place.log_dir, *replaced);
  give_to_owner(place);
  // The server would quarantine the data again because of those segments.
  if (damaged.has_corrupt_old_log) {
    znode::State state(options_for_any_tree());
    const auto opened = open_with_repairs(env, place, "paddock", state);
    give_to_owner(place);
    if (!opened.ok()) return opened.fault();
  }
  return replaced;
}

}  // namespace paddock::client::tools
