#include "client/program/shell/backups/backup_choice.h"

#include <algorithm>
#include <filesystem>
#include <utility>

#include "client/program/shell/backups/backup_download.h"
#include "client/program/shell/backups/flags.h"
#include "client/program/shell/input/interrupt.h"
#include "client/program/shell/output/progress.h"
#include "client/program/shell/trees/zk_past.h"

namespace paddock::client::shell {
namespace {

FileConverter file_converter = nullptr;

}  // namespace

void set_file_converter(FileConverter converter) {
  file_converter = converter;
}

bool is_from_file(const Arguments& arguments) {
  std::error_code unknown;
  return arguments.has(kFromFlag.name) &&
         std::filesystem::is_regular_file(arguments.text(kFromFlag.name), unknown);
}

bool looks_remote(std::string_view directory) {
  const std::string_view first = directory.substr(0, directory.find('/'));
  const size_t colon = first.find(':');
  if (colon == std::string_view::npos || colon == 0) return false;
  const auto is_digit = [&](size_t at) { return at < first.size() && first[at] >= '0' && first[at] <= '9'; };
  // Scripts name their directories after the time, as in 2026-12-26T18:30.
  if (!is_digit(colon - 2) || !is_digit(colon - 1) || !is_digit(colon + 1) || !is_digit(colon + 2) ||
      is_digit(colon + 3))
    return true;
  const bool follows_name =
      colon > 2 && std::string_view("T_- ").find(first[colon - 3]) == std::string_view::npos;
  return follows_name || first.substr(colon - 2, 2) > "23" || first.find('@') < colon;
}

ExitCode expect_local(Shell& shell, const std::string& directory, ExitCode refusal) {
  if (!looks_remote(directory)) return ExitCode::ok;
  constexpr std::string_view kAdvice =
      "Copy backups between machines with rclone or rsync (docs/backup.md#copy-backups-off-the-machine)";
  std::error_code unknown;
  if (!std::filesystem::is_directory(directory, unknown)) {
    return shell.fail(
        refusal, fmt::format("{0} looks like a remote location, but backups need a local directory. {1}. "
                             "For a local directory of that name, write ./{0}",
                             directory, kAdvice));
  }
  shell.complain(fmt::format("warning: {} is the local directory {}, so its backups are on this machine. {}",
                             directory, std::filesystem::canonical(directory, unknown).string(), kAdvice));
  return ExitCode::ok;
}

ExitCode BackupChoice::choose(const Arguments& arguments) {
  if (file_converter != nullptr && is_from_file(arguments)) return open_file(arguments);
  if (const ExitCode code = expect_local(shell_, arguments.text(kFromFlag.name), ExitCode::refused);
      code != ExitCode::ok)
    return code;
  const auto catalog = folder_.catalog(clock_ms());
  const auto names = folder_.names(clock_ms());
  if (!catalog.ok() || !names.ok())
    return shell_.fail(ExitCode::refused, (catalog.ok() ? names.fault() : catalog.fault()).message);
  const bool has_point = arguments.has(kAtFlag.name);
  if (has_point && std::ranges::find(*names, arguments.text(kAtFlag.name)) != names->end())
    return open(arguments.text(kAtFlag.name));
  if (has_point && parse_backup_name(arguments.text(kAtFlag.name)))
    return shell_.fail(ExitCode::refused, "There is no backup of that name; backup --list shows them");
  if (has_point) {
    if (const ExitCode code = point_of(shell_, arguments, point_); code != ExitCode::ok) return code;
  }
  const auto found = select_backup(*catalog, point_, clock_ms());
  if (found.empty())
    return shell_.fail(ExitCode::refused, has_point ? "There is no backup at or before that time or zxid"
                                                    : "There is no backup");
  if (found.size() > 1) {
    for (const CatalogEntry* const entry : found)
      shell_.complain(fmt::format("{}: --at {}", backup_text(entry->time_ms, entry->zxid), entry->name));
    return shell_.fail(ExitCode::usage, "--at: the clock passed that time more than once; choose a backup");
  }
  if (const ExitCode code = open(found.front()->name); code != ExitCode::ok) return code;
  if (!has_point) mention_alternatives(*catalog, *found.front());
  return ExitCode::ok;
}

ExitCode BackupChoice::open(const std::string& name) {
  auto found = folder_.read(name);
  if (!found.ok()) return refuse_damaged(found.fault());
  name_ = name;
  backup_ = std::move(*found);
  shell_.complain(
      fmt::format("The backup of {}: {} nodes", backup_text(backup_.time_ms, backup_.zxid), backup_.nodes));
  return ExitCode::ok;
}

ExitCode BackupChoice::open_file(const Arguments& arguments) {
  if (arguments.has(kAtFlag.name))
    return shell_.wrong_usage("--at selects one of a directory's backups, but --from names a file");
  auto file = file_converter(shell_, arguments);
  if (interrupt::requested()) return shell_.interrupted();
  if (!file.ok()) return shell_.fail(ExitCode::refused, file.fault().message);
  name_ = arguments.text(kFromFlag.name);
  backup_.time_ms = file->time_ms;
  file_blocks_ = std::move(file->blocks);
  for (const std::string& bytes : file_blocks_) backup_.blocks.push_back({"", bytes.size()});
  return ExitCode::ok;
}

Result<std::string> BackupChoice::block(size_t index) const {
  if (!file_blocks_.empty()) return file_blocks_.at(index);
  return folder_.read(backup_.blocks.at(index));
}

// A cron job also saves the empty tree of an ensemble that has lost its disks.
void BackupChoice::mention_alternatives(const Catalog& catalog, const CatalogEntry& newest) {
  const CatalogEntry* highest = &newest;
  const CatalogEntry* latest = &newest;
  for (const CatalogEntry& entry : catalog) {
    if (entry.is_pre_restore) continue;
    if (entry.zxid > highest->zxid) highest = &entry;
    if (entry.time_ms > latest->time_ms) latest = &entry;
  }
  if (highest != &newest) {
    shell_.complain(
        fmt::format("An earlier backup has a higher zxid, so the ensemble may have lost its data "
                    "in between; --at {} selects that one",
                    highest->name));
  }
  if (latest != &newest) {
    shell_.complain(fmt::format("The backup {} has a later time, but was taken earlier: a clock was wrong",
                                latest->name));
  }
}

ExitCode BackupChoice::refuse_damaged(const Fault& fault) {
  shell_.complain(fault.message);
  return shell_.fail(ExitCode::refused, "That backup cannot be restored; choose an earlier one with --at");
}

ExitCode BackupChoice::read(const std::function<Status(std::string_view block)>& take) {
  Progress progress("blocks verified", backup_.blocks.size());
  for (size_t index = 0; index < backup_.blocks.size(); ++index) {
    if (interrupt::requested()) return shell_.interrupted();
    const auto bytes = block(index);
    if (!bytes.ok()) return refuse_damaged(bytes.fault());
    if (const Status done = take(*bytes); !done.ok()) return refuse_damaged(done.fault());
    progress.add(1);
  }
  return ExitCode::ok;
}

std::optional<int64_t> age_ms_of(const Backup& backup) {
  const int64_t now_ms = clock_ms();
  if (backup.time_ms > now_ms) return std::nullopt;
  return now_ms - std::max<int64_t>(backup.time_ms, 0);
}

Result<int64_t> revision_bump_of(const Arguments& arguments) {
  const auto given = arguments.number(kBumpRevisionFlag.name);
  if (!given.ok()) return given.fault();
  const int64_t bump = given->value_or(0);
  if (bump >= 0 && bump < int64_t{1} << 47) return bump;
  return make_fault("--bump-revision: expected a number from 0 to below 2^47, where etcd's revisions end");
}

}  // namespace paddock::client::shell
