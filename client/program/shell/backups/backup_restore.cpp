#include "client/program/shell/backups/backup_restore.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <map>
#include <optional>
#include <thread>
#include <utility>
#include <vector>

#include "client/program/shell/backups/admin_discovery.h"
#include "client/program/shell/backups/backup_choice.h"
#include "client/program/shell/backups/backup_download.h"
#include "client/program/shell/backups/backup_subtree.h"
#include "client/program/shell/backups/flags.h"
#include "client/program/shell/commands/consent.h"
#include "client/program/shell/input/interrupt.h"
#include "client/program/shell/output/json_forms.h"
#include "client/program/shell/output/progress.h"
#include "client/program/shell/trees/subtree.h"
#include "client/program/shell/trees/zk_past.h"
#include "client/tree/apply.h"
#include "client/tree/later_protection.h"
#include "client/tree/plan.h"
#include "protocol/base/paths.h"

namespace paddock::client::shell {
namespace {

constexpr size_t kPathsShown = 20;  // of each kind
constexpr const char* kAddsReaders = "; adds readers";

enum class RestoreScope { all, znodes, etcd };

ExitCode (*offline_restore)(Shell&, const Arguments&) = nullptr;

const char* consequences_of(RestoreScope scope) {
  if (scope == RestoreScope::etcd) {
    return "Watchers of etcd's keys are told that their revision is compacted. Znodes and ZooKeeper sessions "
           "are not affected";
  }
  if (scope == RestoreScope::znodes) {
    return "The backup replaces all znodes, and etcd's keyspace stays as it is. All sessions expire, and no "
           "client is served until it is done";
  }
  return "The backup replaces the whole tree. All sessions expire, and no client is served until it is done";
}

// The paths are in tree order.
struct RestoreForecast {
  std::vector<std::string> created, changed, deleted;
  bool replaces_etcd = false;
  std::map<std::string, std::string> acl_changes = {};  // as text, for paths in `created` and `changed`
  tree::Tally opened = {};                              // the nodes among them that gain readers
  bool is_empty() const { return created.empty() && changed.empty() && deleted.empty() && !replaces_etcd; }
};

// The changes of `all` that `known` does not have.
RestoreForecast further_changes(const RestoreForecast& all, const RestoreForecast& known) {
  RestoreForecast further;
  for (const auto kind : {&RestoreForecast::created, &RestoreForecast::changed, &RestoreForecast::deleted})
    std::ranges::set_difference(all.*kind, known.*kind, std::back_inserter(further.*kind), tree::tree_less);
  for (const auto& change : all.acl_changes) {
    const auto shown = known.acl_changes.find(change.first);
    if (shown != known.acl_changes.end() && shown->second == change.second) continue;
    further.acl_changes.insert(change);
    const bool is_created = std::ranges::binary_search(all.created, change.first, tree::tree_less);
    std::vector<std::string>& paths = is_created ? further.created : further.changed;
    const auto place = std::ranges::lower_bound(paths, change.first, tree::tree_less);
    if (place == paths.end() || *place != change.first) paths.insert(place, change.first);
  }
  further.replaces_etcd = all.replaces_etcd && !known.replaces_etcd;
  return further;
}

class RestoreFromBackup {
 public:
  RestoreFromBackup(Shell& shell, const Arguments& arguments, RestoreScope scope)
      : shell_(shell),
        arguments_(arguments),
        scope_(scope),
        is_file_(is_from_file(arguments)),
        directory_(arguments.text(kFromFlag.name) + (is_file_ ? ".pre-restore" : "")),
        folder_(directory_),
        choice_(shell, folder_),
        port_(shell) {}
  ~RestoreFromBackup() { folder_.discard(); }
  RestoreFromBackup(const RestoreFromBackup&) = delete;
  RestoreFromBackup& operator=(const RestoreFromBackup&) = delete;

  ExitCode run() {
    const auto bump = revision_bump_of(arguments_);
    if (!bump.ok()) return shell_.wrong_usage(bump.fault().message);
    bump_ = *bump;
    for (const auto part : {&RestoreFromBackup::choose, &RestoreFromBackup::verify,
                            &RestoreFromBackup::prepare, &RestoreFromBackup::look_at_present}) {
      if (const ExitCode code = (this->*part)(); code != ExitCode::ok) return code;
    }
    if (is_restored()) return nothing_to_do();
    if (changes_) show(*changes_);
    if (const ExitCode code = check_readers(); code != ExitCode::ok) return code;
    if (const ExitCode code = check_keeping(); code != ExitCode::ok) return code;
    shell_.complain(consequences_of(scope_));
    if (changes_ && changes_->replaces_etcd)
      shell_.complain(
          "No existing lease can be renewed afterwards. Leased keys, such as locks, stay for one more TTL");
    if (const ExitCode code = confirm(); code != ExitCode::ok) return code;
    while (!is_restored()) {
      keep_present();
      if (const ExitCode kept = check_keeping(); kept != ExitCode::ok) return kept;
      const ExitCode code = upload();
      if (!port_.is_rate_limited()) return code;
      if (const ExitCode waited = port_.wait_for_rate_limit(); waited != ExitCode::ok) return waited;
      if (const ExitCode looked = look_again(); looked != ExitCode::ok) return looked;
    }
    return nothing_to_do();
  }

 private:
  // --- The backup

  ExitCode choose() { return choice_.choose(arguments_); }

  ExitCode verify() {
    const ExitCode code = choice_.read([this](std::string_view block) { return then_.add(block); });
    if (code != ExitCode::ok) return code;
    if (const Status whole = then_.finish(); !whole.ok()) return choice_.refuse_damaged(whole.fault());
    if (scope_ == RestoreScope::etcd && then_.etcd_hash() == 0)
      return shell_.fail(ExitCode::refused, "That backup has no etcd keyspace. Nothing was changed");
    return ExitCode::ok;
  }

  // --- The present tree

  ExitCode prepare() {
    if (const ExitCode code = find_admin_port(shell_, arguments_, AdminUse::restore, port_);
        code != ExitCode::ok)
      return code;
    if (const ExitCode code = check_support(); code != ExitCode::ok) return code;
    if (const Status writable = folder_.begin_writing(); !writable.ok()) give_up_keeping(writable.fault());
    // A pre-restore backup with the time of --at would be selected by the next run of this command.
    if (const int64_t now_ms = clock_ms(); now_ms / 1000 == choice_.point().ms / 1000)
      std::this_thread::sleep_for(std::chrono::milliseconds(1000 - now_ms % 1000));
    return ExitCode::ok;
  }

  // The commands for one keyspace came together with the parameter bump_revision.
  ExitCode check_support() {
    if (scope_ == RestoreScope::all && bump_ == 0) return ExitCode::ok;
    const Result<Json> answer = port_.query("restore_etcd");
    if (!answer.ok()) return shell_.fail(ExitCode::unreachable, answer.fault().message);
    const auto error = answer->find("error");
    if (error != answer->end() && error->is_string() &&
        !error->get<std::string>().starts_with("Unknown command"))
      return ExitCode::ok;
    return shell_.fail(ExitCode::refused,
                       fmt::format("This server cannot {}; upgrade it first. Nothing was changed",
                                   scope_ == RestoreScope::all ? "apply --bump-revision"
                                                               : "restore one keyspace without the other"));
  }

  void give_up_keeping(const Fault& fault) {
    keeps_present_ = false;
    folder_.discard();
    shell_.complain("The present tree cannot be saved: " + fault.message);
  }

  ExitCode check_keeping() {
    if (keeps_present_ || !changes_) return ExitCode::ok;
    return refuse_unsaved("Correct that, or restore from a copy of the backups on another disk");
  }

  ExitCode refuse_unsaved(std::string_view remedy) {
    if (arguments_.has(kAllowUnsavedFlag.name)) return ExitCode::ok;
    return shell_.fail(ExitCode::refused,
                       fmt::format("Nothing was changed. {}. To restore without a way back, add {}", remedy,
                                   kAllowUnsavedFlag.name));
  }

  ExitCode look_at_present() {
    changes_.reset();
    tree::PackedNodes nodes;
    tree::SnapshotReader now(tree::keep_hashes_in(nodes));
    const ExitCode code = download_backup(shell_, port_, keeps_present_ ? &folder_ : nullptr, now, present_);
    if (code != ExitCode::ok && port_.is_out_of_service()) {
      shell_.complain("The restore therefore cannot show its changes or save the present tree");
      // After an election, the same server would accept the upload.
      return port_.lacks_leader() ? refuse_unsaved("Repeat it when the server has a leader") : ExitCode::ok;
    }
    if (code != ExitCode::ok) return code;
    if (present_.write_fault) give_up_keeping(*present_.write_fault);
    RestoreForecast& changes = changes_.emplace();
    changes.replaces_etcd = then_.etcd_hash() != now.etcd_hash();
    const tree::Source present = [&](const tree::Take& take) { return nodes.drain(take); };
    tree::compare(wanted_, present, {.acls = true, .types = true}, [&](const tree::Step& step) {
      (!step.present ? changes.created
       : step.wanted ? changes.changed
                     : changes.deleted)
          .push_back(step.path());
      if (step.kind != tree::Step::Kind::change) return;
      const std::vector<OwnedAcl>&from = step.present->acl, &to = step.wanted->acl;
      if (from == to || from.empty() || to.empty()) return;
      const bool opens = tree::adds_readers(from, to);
      changes.acl_changes[step.path()] = tree::acl_change_text(from, to) + (opens ? kAddsReaders : "");
      if (opens) changes.opened.add(step.path());
    });
    if (scope_ != RestoreScope::etcd) add_deleted_acls(changes);
    if (interrupt::requested()) return shell_.interrupted();
    if (scope_ == RestoreScope::znodes) changes_->replaces_etcd = false;
    if (scope_ == RestoreScope::etcd) changes_ = RestoreForecast{{}, {}, {}, changes_->replaces_etcd};
    return ExitCode::ok;
  }

  // Only the change history knows that a node was protected before its deletion. A restore must not depend on
  // it, because the client port may be unknown or refuse this login.
  void add_deleted_acls(RestoreForecast& changes) {
    std::vector<std::string_view> paths;
    std::ranges::merge(changes.created, changes.changed, std::back_inserter(paths), tree::tree_less);
    cli::Target target = shell_.options();
    if (paths.empty() || port_.client_ports().empty() || !target.take_digest(arguments_)) return;
    target.connection.is_operator = true;
    Connection zk({port_.client_ports(), ""}, target.connection, [](const Event&) {});
    if (!zk.wait_connected()) return;
    TreeSession session(zk);
    for (size_t first = 0; first < paths.size(); first += tree::kBatchNodes) {
      tree::Nodes nodes;
      for (size_t i = first; i < std::min(paths.size(), first + tree::kBatchNodes); ++i)
        nodes.push_back({.path = std::string(paths[i]), .acl = wanted_acl(paths[i])});
      if (tree::add_last_acls(session, choice_.backup().zxid, nodes).has_value()) {
        return shell_.complain(
            "Warning: the change history does not respond, so the last ACLs of deleted nodes are not "
            "checked");
      }
      for (const tree::Node& node : nodes) {
        if (node.guard.empty()) continue;
        std::string& text = changes.acl_changes[node.path];
        if (text.ends_with(kAddsReaders)) continue;
        if (!text.empty()) text += "; ";
        text += node.guard == std::vector{world_acl(0)}
                    ? "it has been protected since"
                    : "deleted since; " + tree::acl_change_text(node.guard, node.acl);
        text += kAddsReaders;
        changes.opened.add(node.path);
      }
    }
  }

  std::vector<OwnedAcl> wanted_acl(std::string_view path) {
    const auto index = wanted_.find(path);
    return index ? wanted_.at(*index).acl : std::vector<OwnedAcl>();
  }

  // Clients may never stop writing, so the user is asked a second time at most.
  ExitCode look_again() {
    const RestoreForecast shown = changes_.value_or(RestoreForecast());
    if (const ExitCode code = look_at_present(); code != ExitCode::ok) return code;
    const RestoreForecast further = changes_ ? further_changes(*changes_, shown) : RestoreForecast();
    if (further.is_empty()) return ExitCode::ok;
    shell_.complain("Clients have changed the tree meanwhile. The restore also reverts these changes:");
    show(further);
    if (const ExitCode code = check_readers(); code != ExitCode::ok) return code;
    if (arguments_.has("--yes") || std::exchange(has_asked_again_, true)) return ExitCode::ok;
    shell_.complain("It will revert further changes without asking");
    return confirm();
  }

  // Whether a protected top-level node of the backup has a child.
  bool has_gates() {
    for (size_t i = 0; i < wanted_.size(); ++i) {
      const std::string_view parent = parent_path(wanted_.path(i));
      if (parent != "/" && parent == tree::top_level_of(parent) && tree::is_protected(wanted_acl(parent)))
        return true;
    }
    return false;
  }

  ExitCode check_readers() {
    if (!changes_ || arguments_.has(kAddReadersFlag.name)) return ExitCode::ok;
    if (scope_ != RestoreScope::etcd && folder_.is_isolated() && !port_.is_isolated() && has_gates())
      return refuse_without_isolation(shell_);
    if (changes_->opened.count == 0) return ExitCode::ok;
    return shell_.fail(
        ExitCode::refused,
        fmt::format("The backup's ACLs let more clients read {}. Nothing was changed. To restore "
                    "them anyway, add {}",
                    changes_->opened.text(), kAddReadersFlag.name));
  }

  ExitCode confirm() {
    if (!is_agreed(shell_, arguments_, port_.uses_profile()))
      return shell_.fail(ExitCode::refused, "Nothing was changed");
    return arguments_.has("--yes") ? ExitCode::ok : look_again();
  }

  bool is_restored() const { return changes_ && changes_->is_empty() && bump_ == 0; }

  ExitCode nothing_to_do() {
    shell_.out().show("Nothing has to be done", {{"restored", false}});
    return ExitCode::ok;
  }

  void keep_present() {
    Backup& present = present_.backup;
    if (!keeps_present_ || !changes_ || (kept_ && kept_->zxid == present.zxid)) return;
    present.is_pre_restore = true;
    Status added = port_.is_isolated() ? folder_.mark_isolated() : ok_status();
    if (added.ok()) added = folder_.add(present);
    if (!added.ok()) return give_up_keeping(added.fault());
    // An attempt that met the rate limit has saved an older state of the same tree.
    if (kept_) {
      if (const Status removed = folder_.remove(kept_->name()); !removed.ok())
        shell_.complain(removed.fault().message);
    }
    kept_ = present;
    shell_.complain(
        fmt::format("The present tree is kept as the backup of {}; to undo the restore: {}--at {}",
                    backup_text(present.time_ms, present.zxid),
                    is_file_ ? "etcd restore --from " + directory_ + " " : "", present.name()));
  }

  void show(const RestoreForecast& changes) {
    if (scope_ == RestoreScope::etcd)
      return shell_.complain("All of etcd's keys, leases, users and roles are replaced with the backup's");
    show_paths('+', changes.created, changes.acl_changes);
    show_paths('~', changes.changed, changes.acl_changes);
    show_paths('-', changes.deleted);
    shell_.complain(fmt::format("{} to create, {} to change, {} to delete", changes.created.size(),
                                changes.changed.size(), changes.deleted.size()));
    if (!changes.replaces_etcd) return;
    shell_.complain(then_.etcd_hash() == 0
                        ? "The backup has no etcd keyspace, so all etcd keys, leases and users are deleted"
                        : "etcd's keys, leases and users are replaced too, and its history is compacted");
  }

  void show_paths(char mark, const std::vector<std::string>& paths,
                  const std::map<std::string, std::string>& acl_changes = {}) {
    const size_t most = arguments_.has("--all") ? SIZE_MAX : kPathsShown;
    size_t count = 0;
    for (const std::string& path : paths) {
      if (const auto change = acl_changes.find(path); change != acl_changes.end()) {
        shell_.complain(fmt::format("{} {}; {}", mark, path, change->second));
      } else if (++count <= most) {
        shell_.complain(fmt::format("{} {}", mark, path));
      }
    }
    if (count > most)
      shell_.complain(fmt::format("  and {} more like these (--all shows them)", count - most));
  }

  // --- The restore

  std::string request() const {
    if (scope_ == RestoreScope::znodes) return "restore_znodes";
    const std::optional<int64_t> age_ms = age_ms_of(choice_.backup());
    return fmt::format("{}?bump_revision={}{}", scope_ == RestoreScope::etcd ? "restore_etcd" : "restore",
                       bump_, age_ms ? fmt::format("&age_ms={}", *age_ms) : "");
  }

  ExitCode send_blocks(AdminPort::Restored& restored) {
    const Backup& backup = choice_.backup();
    size_t sent = 0;
    Progress progress("blocks uploaded", backup.blocks.size());
    const auto next = [&](std::string& piece) {
      auto bytes = choice_.block(sent++);
      if (!bytes.ok()) return shell_.fail(ExitCode::refused, bytes.fault().message);
      piece = std::move(*bytes);
      progress.add(1);
      return ExitCode::ok;
    };
    return port_.restore(request(), backup.bytes(), next, restored);
  }

  ExitCode upload() {
    AdminPort::Restored restored;
    if (const ExitCode code = send_blocks(restored); code != ExitCode::ok) {
      if (!port_.is_rate_limited() && !is_file_)
        shell_.complain("To try the same backup again: --at " + choice_.name());
      return code;
    }
    const uint64_t nodes = scope_ == RestoreScope::znodes ? wanted_.size() : choice_.backup().nodes;
    const std::string zxid = hex_text(restored.zxid);
    if (scope_ == RestoreScope::etcd) {
      shell_.out().show(fmt::format("Restored etcd's keyspace; it is at revision {}", restored.revision),
                        {{"restored", true}, {"revision", restored.revision}, {"zxid", zxid}});
    } else {
      shell_.out().show(
          fmt::format("Restored {} nodes; the tree begins at zxid 0x{:x}", nodes, restored.zxid),
          {{"restored", true}, {"nodes", nodes}, {"zxid", zxid}});
    }
    return ExitCode::ok;
  }

  Shell& shell_;
  const Arguments& arguments_;
  const RestoreScope scope_;
  int64_t bump_ = 0;
  const bool is_file_;
  const std::string directory_;  // receives the pre-restore backup
  BackupFolder folder_;
  BackupChoice choice_;
  AdminPort port_;
  tree::PackedNodes wanted_;
  tree::SnapshotReader then_{tree::keep_hashes_in(wanted_)};

  std::optional<RestoreForecast> changes_;  // nothing: the server does not serve, so its tree is unknown
  BackupDownload present_;
  bool keeps_present_ = true;
  std::optional<Backup> kept_;
  bool has_asked_again_ = false;
};

}  // namespace

ExitCode restore_from_backup(Shell& shell, const Arguments& arguments) {
  if (arguments.count() > 0 || arguments.has("--missing"))
    return shell.wrong_usage(
        "restore --from restores the whole tree, and takes neither PATH nor --missing. "
        "For a part of it, use --subtree PATH");
  const bool is_znodes_only = arguments.has(kZnodesOnlyFlag.name);
  if (is_znodes_only && arguments.has(kBumpRevisionFlag.name))
    return shell.wrong_usage("--znodes-only leaves etcd's revision as it is, and takes no --bump-revision");
  if (arguments.has(kDataDirFlag.name)) {
    if (is_znodes_only)
      return shell.wrong_usage("--data-dir restores both keyspaces, and takes no --znodes-only");
    if (offline_restore == nullptr) return shell.wrong_usage("This program cannot restore offline");
    return offline_restore(shell, arguments);
  }
  if (arguments.has(kLogDirFlag.name)) return shell.wrong_usage("--log-dir needs --data-dir");
  // An etcd snapshot says nothing about znodes, so they stay.
  if (is_from_file(arguments)) {
    if (is_znodes_only) return shell.wrong_usage("--znodes-only needs a directory of backups, not a file");
    return restore_etcd_from_backup(shell, arguments);
  }
  return RestoreFromBackup(shell, arguments, is_znodes_only ? RestoreScope::znodes : RestoreScope::all).run();
}

ExitCode restore_etcd_from_backup(Shell& shell, const Arguments& arguments) {
  return RestoreFromBackup(shell, arguments, RestoreScope::etcd).run();
}

void set_offline_restore(ExitCode (*restore)(Shell& shell, const Arguments& arguments)) {
  offline_restore = restore;
}

}  // namespace paddock::client::shell
