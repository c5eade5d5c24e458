#include "server/startup/stored_members.h"

#include <fmt/format.h>

#include <vector>

#include "protocol/membership/member_directory.h"
#include "server/inspect/stored_tree.h"
#include "server/logging/logger.h"
#include "server/store/directory/survey.h"
#include "server/store/java/java_directory.h"
#include "server/store/store_opening.h"
#include "server/zab/membership/stored_configs.h"

namespace paddock {
namespace {

// The lines of `ignored` whose peer addresses or role `applied` does not have.
std::vector<reports::MemberLine> members_absent_from(const zab::Membership& applied,
                                                     const zab::Membership& ignored) {
  std::vector<reports::MemberLine> lines;
  for (const auto& [id, member] : ignored.members) {
    const auto other = applied.members.find(id);
    if (other == applied.members.end() || other->second.quorum != member.quorum ||
        other->second.election != member.election || other->second.observer != member.observer)
      lines.push_back({id.value, zab::server_line_of(member)});
  }
  return lines;
}

std::string lines_absent_from(const zab::Membership& applied, const zab::Membership& ignored) {
  return reports::member_lines_text(members_absent_from(applied, ignored));
}

std::string describe_ignored_members(const Settings& settings, const znode::State& state,
                                     const store::Recovered& recovered) {
  const zab::Membership& files = settings.replica.engine.membership;
  const zab::StoredConfigs stored = zab::examine_stored_configs(files, state.config_text(), recovered);
  if (stored.overriding) {
    const std::string lines = lines_absent_from(*stored.overriding, files);
    if (lines.empty()) return {};
    return fmt::format(
        "the data has the later configuration {:x}, so these lines are ignored: {}. Use `paddock reconfig` "
        "to change members, or if no leader is left, see "
        "docs/troubleshooting.md#the-servers-ignore-new-addresses. "
        "To run a copy as a separate ensemble, give every server a new address",
        stored.overriding->version, lines);
  }
  if (!stored.foreign) return {};
  return fmt::format(
      "the server.N lines apply, because they share no address with the configuration in the data. These "
      "stored members are ignored: {}",
      lines_absent_from(files, *stored.foreign));
}

std::string describe_imported_members(const Settings& settings) {
  const store::JavaDirectories java = settings.store.dirs().java();
  auto tree = inspect::load_tree(java.data);
  if (!tree) return {};
  const auto logs = store::java_logs(store::posix_env(), java);
  if (!logs || (!logs->empty() && !inspect::replay_log(*tree, java.log))) return {};
  return describe_ignored_members(settings, *tree->state, {});
}

std::string describe_members_on_disk(const Settings& settings) {
  const store::DataDirs dirs = settings.store.dirs();
  inspect::OverlayEnv scratch;
  const auto is_running = inspect::is_in_use(dirs.store().data);
  const auto survey = store::survey_store(scratch, dirs, dirs.store());
  if (!is_running || *is_running || !survey) return {};
  if (survey->java.has_data) return describe_imported_members(settings);
  if (!survey->data.has(store::kFormatFile)) return {};
  znode::State state(settings.znode);
  store::StoreOptions options = settings.store;
  options.wal.max_tail_bytes = store::kShortTailBytes;
  auto opened = store::open_store_for_tool(scratch, options, state);
  if (!opened) return {};
  opened->recovered.copied = survey->is_copy;
  return describe_ignored_members(settings, state, opened->recovered);
}

}  // namespace

void log_ignored_members(const Settings& settings, const znode::State& state,
                         const store::Recovered& recovered) {
  if (!settings.replica.engine.reconfig_enabled) return;
  const std::string remark = describe_ignored_members(settings, state, recovered);
  if (!remark.empty()) logging::warn("members_ignored", {{"remark", remark}});
}

reports::IgnoredMembers ignored_members(const Settings& settings, const znode::State& state,
                                        const store::Recovered& recovered) {
  const zab::EngineOptions& engine = settings.replica.engine;
  if (!engine.reconfig_enabled || !engine.numbers_first_config) return {};
  const zab::StoredConfigs stored =
      zab::examine_stored_configs(engine.membership, state.config_text(), recovered);
  if (stored.overriding) return {.in_files = members_absent_from(*stored.overriding, engine.membership)};
  if (!stored.foreign || stored.foreign->members.contains(engine.self)) return {};
  return {.in_data = members_absent_from(engine.membership, *stored.foreign)};
}

std::string preview_ignored_members(const Settings& settings) {
  if (!settings.replica.engine.reconfig_enabled) return {};
  const std::string remark = describe_members_on_disk(settings);
  return remark.empty() ? "" : fmt::format("members: {}\n", remark);
}

}  // namespace paddock
