#include "server/etcd_entry/start/etcd_member_dir.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <filesystem>

#include "protocol/base/text.h"
#include "server/etcd_entry/start/etcd_earlier_layout.h"
#include "server/etcd_entry/start/etcd_files.h"
#include "server/etcd_entry/start/etcd_quarantine.h"
#include "server/etcd_entry/start/etcd_stamps.h"
#include "server/startup/start_checks.h"
#include "server/system/start_patience.h"

namespace paddock {
namespace {

using etcd_entry::MemberAction;

std::string command_to_rename(const std::string& from, const std::string& to) {
  return fmt::format("mv {} {}", shell_word(from), shell_word(to));
}

}  // namespace

Result<EtcdMemberDir> EtcdMemberDir::open(const etcd_entry::MemberLayout& layout, const std::string& log_dir,
                                          std::vector<std::string>& notices) {
  EtcdMemberDir member(layout, log_dir);
  store::StoreOptions store;
  store.data_log_dir = log_dir;
  store.lock_patience = {kStartPatience, [](std::string_view) {}};
  Status done = log_dir.empty() ? ok_status() : expect_readable(log_dir);
  for (const std::string& directory : {layout.data_dir, layout.member()}) {
    store.data_dir = directory;
    if (done) done = expect_unused_directories(store);
  }
  if (done && !log_dir.empty() && list_store(log_dir).has_state())
    done = make_fault("--wal-dir: {} holds the data of another server; name another directory", log_dir);
  if (done) done = member.decide(notices);
  if (!done) return done.fault();
  const MemberAction action = member.action_;
  if (action == MemberAction::refuse_incomplete || action == MemberAction::refuse_copy)
    return member.refusal();
  member.lacks_disk_ = action == MemberAction::keep && lacks_data_disk(layout, member.current());
  return member;
}

Status EtcdMemberDir::decide(std::vector<std::string>& notices) {
  const auto is_earlier = find_earlier_layout(layout_, notices);
  if (!is_earlier) return is_earlier.fault();
  is_earlier_ = *is_earlier;
  if (is_earlier_) {
    const auto outcome = apply_earlier_rule(layout_, log_dir_, notices);
    if (!outcome) return outcome.fault();
    action_ = outcome->action;
    keeps_store_ = outcome->keeps_store;
    return ok_status();
  }
  if (Status finished = finish_quarantine(layout_, current(), notices); !finished) return finished;
  const auto found = inspect_member(layout_);
  if (!found) return found.fault();
  action_ = etcd_entry::member_action(*found);
  keeps_store_ = found->has_run && action_ == MemberAction::keep;
  return ok_status();
}

Fault EtcdMemberDir::refusal() const {
  const std::string reason =
      action_ == MemberAction::refuse_copy
          ? "was copied without its data, which release 0.3.0 kept beside it. Copy the whole data directory"
          : "is incomplete. Put all of it back";
  const bool has_any_store = has_store() || is_present(layout_.store());
  return make_fault("{} {}, or replace snap and wal in it by those from `{}`. To {} instead, run `{}`",
                    layout_.member(), reason, etcd_restore_command(),
                    has_any_store ? "continue with Paddock's data" : "start empty",
                    has_any_store ? command_to_continue() : command_to_start_empty());
}

bool EtcdMemberDir::has_member_files() const {
  return is_present(layout_.database()) || !wal_files_in(layout_.wal()).empty();
}

bool EtcdMemberDir::has_store() const {
  return action_ != MemberAction::empty && is_present(current().store().data);
}

bool EtcdMemberDir::exchanges_log() const {
  return !lacks_disk_ && (has_foreign_log(current()) || !returning_log(current()).empty());
}

Status EtcdMemberDir::expect_own_log() const {
  if (!has_foreign_log(current()) || !returning_log(current()).empty()) return ok_status();
  return make_fault(
      "the log in {} does not belong to the data in {}: one of them is an older copy, or another member's. "
      "Put back the two directories that last ran together. To start empty instead, run `{}`",
      log_dir_, current().data_dir, command_to_start_empty());
}

std::string EtcdMemberDir::command_to_continue() const {
  const std::string database = layout_.database();
  return fmt::format("{} && echo {} >{}",
                     is_present(database) ? command_to_rename(database, database + ".unused")
                                          : "mkdir -p " + shell_word(layout_.snap()),
                     stamp_line({kLayoutId}), shell_word(database));
}

std::string EtcdMemberDir::command_to_start_empty() const {
  std::vector<std::string> files = wal_files_in(layout_.wal());
  if (std::error_code unknown; !std::filesystem::equivalent(log_dir_, layout_.wal(), unknown))
    std::ranges::copy(wal_files_in(log_dir_), std::back_inserter(files));
  if (is_present(layout_.database())) files.push_back(layout_.database());
  std::vector<std::string> commands;
  const auto quarantine = [&](const std::string& directory) {
    commands.push_back(command_to_rename(store_path(directory),
                                         directory + "/" + unused_quarantine_name(layout_, log_dir_)));
  };
  if (has_store() && !lacks_disk_) quarantine(current().data_dir);
  if (!log_dir_.empty() && list_store(log_dir_).has_data()) quarantine(log_dir_);
  for (const std::string& file : files) commands.push_back(command_to_rename(file, file + ".unused"));
  return fmt::format("{}", fmt::join(commands, " && "));
}

Status EtcdMemberDir::apply(bool is_replaced, std::vector<std::string>& notices) const {
  const auto quarantine = [&](const store::DataDirs& place, const std::string& reason) -> Status {
    const auto kept = quarantine_member(layout_, place);
    if (kept && !kept->empty())
      notices.push_back(fmt::format("{}; its previous data is kept in {}", reason, *kept));
    return kept ? ok_status() : kept.fault();
  };
  const std::string member = layout_.member();
  const bool is_emptied = action_ == MemberAction::empty;
  Status done =
      is_earlier_ ? quarantine({member, ""}, "an earlier release has since used " + member) : ok_status();
  if (done && is_replaced) {
    done = quarantine(current(), "a restore is in " + member);
  } else if (done && is_emptied) {
    done =
        quarantine(current(), fmt::format("{} was removed, so this member starts empty", layout_.database()));
  } else if (done && action_ == MemberAction::forget_cluster) {
    done = quarantine_configuration(layout_, current());
  }
  if (done && is_earlier_ && !is_replaced && (has_store() || has_member_files()))
    done = stamp_member(layout_);
  if (done && is_earlier_) done = move_into_member(layout_, notices);
  if (done) done = make_private_directory(member);
  return done && !lacks_disk_ ? exchange_log(notices) : done;
}

Status EtcdMemberDir::exchange_log(std::vector<std::string>& notices) const {
  const std::string returning = returning_log(target());
  if (returning.empty() && !has_foreign_log(target())) return ok_status();
  const std::string log = store_path(log_dir_);
  if (is_present(log)) {
    const std::string kept = log_dir_ + "/" + unused_quarantine_name(layout_, log_dir_);
    if (Status moved = rename_if_there(log, kept); !moved) return moved;
    notices.push_back(
        fmt::format("{} does not belong to {}, and is kept in {}", log, layout_.member(), kept));
  }
  if (returning.empty()) return ok_status();
  notices.push_back(fmt::format("{} continues with its log from {}", layout_.member(), returning));
  return rename_if_there(returning, log);
}

}  // namespace paddock
