#include "client/program/offline/etcd_undo.h"

#include <algorithm>
#include <array>
#include <deque>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "client/program/offline/etcd_backup_keys.h"
#include "client/program/offline/etcd_undo_link.h"
#include "client/program/offline/etcd_undo_revision.h"
#include "client/program/shell/backups/backup_choice.h"
#include "client/program/shell/backups/backup_download.h"
#include "client/program/shell/backups/flags.h"
#include "client/program/shell/commands/consent.h"
#include "client/program/shell/input/interrupt.h"
#include "client/program/shell/output/progress.h"
#include "client/program/shell/trees/zk_past.h"
#include "protocol/base/text.h"
#include "znode/reserved.h"

namespace paddock::client::tools {
namespace {

using etcd_snapshot::kMaxUndoItems;
using etcd_snapshot::UndoKey;
using etcd_snapshot::UndoReply;
using etcd_snapshot::UndoRequest;
using shell::Arguments;
using shell::ExitCode;
using shell::Shell;

constexpr size_t kKeysShown = 20;  // of each kind
constexpr size_t kKeyBytesShown = 1024;
// One request becomes one transaction, which must not hold up the servers' other clients for long.
constexpr int64_t kUndoBatchBytes = 256 << 10;

// A key is any bytes, and must not be able to forge a line of the plan.
std::string key_text(std::string_view key) {
  std::string text;
  for (const char byte : key.substr(0, kKeyBytesShown)) {
    if (byte >= ' ' && byte <= '~' && byte != '\\') {
      text.push_back(byte);
    } else {
      text += fmt::format("\\x{:02x}", static_cast<uint8_t>(byte));
    }
  }
  return key.size() > kKeyBytesShown ? text + "..." : text;
}

struct KeyStep {
  enum Kind : uint8_t { create, change, remove, keep, held };  // keep: its lease has ended
  Kind kind = create;
  // The wanted key, or for `remove` the present one without its value. `mod_revision` is the present one.
  EtcdKey key;

  int64_t bytes() const {
    return static_cast<int64_t>(etcd_snapshot::undo_write_bytes(key.key.size(), key.value.size()));
  }
};
using StepCounts = std::array<size_t, KeyStep::held + 1>;

// Keys in order, of which the server may have more.
struct KeyPages {
  std::deque<EtcdKey> keys;
  std::optional<std::string> next = std::string();
  int64_t revision = 0;  // 0: the present
  size_t taken = 0;

  EtcdKey take() {
    EtcdKey key = std::move(keys.front());
    keys.pop_front();
    ++taken;
    return key;
  }
};

class PrefixRestore {
 public:
  PrefixRestore(Shell& shell, const Arguments& arguments, std::vector<HostPort> servers)
      : shell_(shell),
        arguments_(arguments),
        prefix_(arguments.text(kPrefixFlag.name)),
        is_from_backup_(arguments.has(shell::kFromFlag.name)),
        link_(shell, arguments, std::move(servers)) {}

  ExitCode run() {
    for (const auto part : {is_from_backup_ ? &PrefixRestore::open_backup : &PrefixRestore::open_revision,
                            &PrefixRestore::make_plan, &PrefixRestore::check_prefix}) {
      if (const ExitCode code = (this->*part)(); code != ExitCode::ok) return code;
    }
    show_plan();
    std::erase_if(steps_, [](const KeyStep& step) { return step.kind >= KeyStep::keep; });
    if (steps_.empty()) return report("Nothing has to be done", planned_, false);
    if (const ExitCode code = check_sizes(); code != ExitCode::ok) return code;
    if (arguments_.has("--dry-run")) return report("Nothing was changed", planned_, false);
    if (!shell::is_agreed(shell_, arguments_)) return shell_.fail(ExitCode::refused, "Nothing was changed");
    return apply();
  }

 private:
  // --- The wanted keys

  ExitCode open_revision() {
    const std::string when = arguments_.text(shell::kAtFlag.name);
    ExitCode code = check_revision_text(shell_, when);
    if (code == ExitCode::ok) code = link_.open();
    if (code == ExitCode::ok) code = find_revision(shell_, link_, when, wanted_.revision);
    point_ = std::to_string(wanted_.revision);
    return code;
  }

  ExitCode open_backup() {
    const shell::BackupFolder folder(arguments_.text(shell::kFromFlag.name));
    shell::BackupChoice choice(shell_, folder);
    BackupKeys saved(prefix_);
    ExitCode code = choice.choose(arguments_);
    if (code == ExitCode::ok) code = choice.read([&](std::string_view block) { return saved.add(block); });
    if (code != ExitCode::ok) return code;
    auto keys = saved.finish();
    if (!keys) return choice.refuse_damaged(keys.fault());
    if (!saved.has_keyspace())
      return shell_.fail(ExitCode::refused, "That backup has no etcd keyspace. Nothing was changed");
    wanted_ = {std::move(*keys), std::nullopt, saved.revision()};
    point_ = choice.name();
    code = link_.open();
    return code == ExitCode::ok ? find_ended_leases() : code;
  }

  ExitCode find_ended_leases() {
    std::set<int64_t> unknown;
    std::set<int64_t> live = {0};
    for (const EtcdKey& key : wanted_.keys) {
      if (key.lease != 0) unknown.insert(key.lease);
    }
    while (!unknown.empty()) {
      std::vector<int64_t> ids;
      while (!unknown.empty() && ids.size() < kMaxUndoItems)
        ids.push_back(unknown.extract(unknown.begin()).value());
      if (const ExitCode code = ask({.step = UndoRequest::leases, .lease_ids = ids}, ids.size());
          code != ExitCode::ok) {
        return code;
      }
      for (size_t i = 0; i < ids.size(); ++i) {
        if (link_.reply().results.items[i] == UndoReply::done) live.insert(ids[i]);
      }
    }
    for (EtcdKey& key : wanted_.keys) key.has_ended_lease = !live.contains(key.lease);
    return ExitCode::ok;
  }

  // `results`: how many the reply must have.
  ExitCode ask(UndoRequest request, size_t results = 0) {
    if (shell::interrupt::requested()) return shell_.interrupted();
    const ExitCode code = link_.send(std::move(request));
    if (code != ExitCode::ok || link_.reply().results.size() == results) return code;
    return shell_.fail(ExitCode::refused, "The server's response is malformed");
  }

  // Afterwards `pages.keys` is empty only at the end.
  ExitCode fill(KeyPages& pages) {
    while (pages.keys.empty() && pages.next) {
      const ExitCode code = ask(
          {.step = UndoRequest::read, .revision = pages.revision, .prefix = prefix_, .from = *pages.next});
      if (code != ExitCode::ok) return code;
      for (const UndoKey& key : link_.reply().keys)
        pages.keys.push_back(
            {key.key.str(), key.value.str(), key.lease, key.mod_revision, key.has_ended_lease});
      pages.next = link_.reply().next.copy();
    }
    return ExitCode::ok;
  }

  // --- The plan

  ExitCode make_plan() {
    shell::Progress progress("keys compared", 0);
    while (true) {
      for (KeyPages* pages : {&wanted_, &present_}) {
        if (const ExitCode code = fill(*pages); code != ExitCode::ok) return code;
      }
      if (wanted_.keys.empty() && present_.keys.empty()) return ExitCode::ok;
      const int order = present_.keys.empty()  ? -1
                        : wanted_.keys.empty() ? 1
                                               : wanted_.keys.front().key.compare(present_.keys.front().key);
      if (order < 0) {
        EtcdKey key = wanted_.take();
        key.mod_revision = 0;
        add_step(KeyStep::create, std::move(key));
      } else if (order > 0) {
        EtcdKey key = present_.take();
        add_step(KeyStep::remove, {std::move(key.key), {}, key.lease, key.mod_revision});
      } else {
        EtcdKey key = wanted_.take();
        const EtcdKey now = present_.take();
        key.mod_revision = now.mod_revision;
        if (key.value != now.value || key.lease != now.lease)
          add_step(KeyStep::change, std::move(key), now.lease);
      }
      progress.add(1);
    }
  }

  void add_step(KeyStep::Kind kind, EtcdKey key, int64_t present_lease = 0) {
    if (kind != KeyStep::create && arguments_.has(kMissingKeysFlag.name)) return;
    if ((key.lease != 0 || present_lease != 0) && !arguments_.has(shell::kIncludeHeldFlag.name))
      kind = KeyStep::held;
    if (key.has_ended_lease) kind = KeyStep::keep;
    ++planned_[kind];
    steps_.push_back({kind, std::move(key)});
  }

  // A plan that only deletes everything is more likely the result of a wrong prefix, time or backup.
  ExitCode check_prefix() {
    if (wanted_.taken > 0) return ExitCode::ok;
    std::string text =
        fmt::format("There is no key{} {}",
                    prefix_.empty() ? "" : fmt::format(" with the prefix '{}'", key_text(prefix_)),
                    is_from_backup_ ? "in that backup" : "at revision " + point_);
    if (present_.taken > 0) {
      text += fmt::format(". To delete the {} that exist now, use etcdctl del --prefix", present_.taken);
    } else if (znode::is_reserved_path(prefix_)) {
      text += fmt::format(". {} is not a part of the keys: leave it out", znode::kReservedRoot);
    }
    return shell_.fail(ExitCode::refused, text + ". Nothing was changed");
  }

  std::string step_text(const KeyStep& step) const {
    const std::string key = key_text(step.key.key);
    if (step.kind == KeyStep::create) return "+ " + key;
    if (step.kind == KeyStep::keep) return key + " is left alone: its lease has ended";
    if (step.kind == KeyStep::held) return key + " is left alone: it has or had a lease, and may be a lock";
    if (step.kind == KeyStep::change)
      return fmt::format("~ {} (now at revision {})", key, step.key.mod_revision);
    return fmt::format("- {} ({}{})", key, is_from_backup_ ? "not in the backup" : "created since",
                       step.key.lease != 0 ? "; a client holds it with a lease" : "");
  }

  void show_plan() {
    shell_.complain(fmt::format("Back to revision {}{}; the keyspace is at revision {}", wanted_.revision,
                                is_from_backup_ ? " of the backup" : "", link_.status().revision));
    const size_t most = arguments_.has(kAllStepsFlag.name) ? SIZE_MAX : kKeysShown;
    for (const KeyStep::Kind kind :
         {KeyStep::create, KeyStep::change, KeyStep::remove, KeyStep::keep, KeyStep::held}) {
      size_t shown = 0;
      for (const KeyStep& step : steps_) {
        if (step.kind == kind && ++shown <= most) shell_.complain(step_text(step));
      }
      if (shown > most)
        shell_.complain(fmt::format("  and {} more like these (--all shows them)", shown - most));
    }
    const size_t kept = planned_[KeyStep::keep] + planned_[KeyStep::held];
    shell_.complain(fmt::format("{} to create, {} to change, {} to delete{}", planned_[KeyStep::create],
                                planned_[KeyStep::change], planned_[KeyStep::remove],
                                kept > 0 ? fmt::format("; {} left alone", kept) : ""));
    if (planned_[KeyStep::held] > 0) {
      shell_.complain(
          fmt::format("Leased keys that are left alone: {}. {} restores them too, and can break locks",
                      planned_[KeyStep::held], shell::kIncludeHeldFlag.name));
    }
    // An age means another point a minute later.
    if (!is_from_backup_ && trim(arguments_.text(shell::kAtFlag.name)) != point_)
      shell_.complain("That point is --at " + point_);
  }

  // A restore that ran into the quota would raise NOSPACE, which stops the puts of all clients.
  ExitCode check_sizes() {
    const etcd_snapshot::UndoStatus& status = link_.status();
    int64_t added = 0;
    for (const KeyStep& step : steps_) {
      if (step.bytes() > status.max_write_bytes) {
        return shell_.fail(ExitCode::refused,
                           fmt::format("The key {} does not fit into a transaction. Raise jute.maxbuffer on "
                                       "all servers. Nothing was changed",
                                       key_text(step.key.key)));
      }
      added += static_cast<int64_t>(step.key.key.size() + step.key.value.size()) + status.version_bytes;
    }
    if (added <= status.free_bytes || planned_[KeyStep::remove] == steps_.size()) return ExitCode::ok;
    std::string reason = link_.reply().message.str();
    if (reason.empty()) {
      reason = fmt::format(
          "the quota leaves {}. Raise paddock.etcd.quotaBytes on all servers, and disarm the alarm NOSPACE "
          "if "
          "it is raised",
          shell::mebibytes(static_cast<uint64_t>(status.free_bytes)));
    }
    return shell_.fail(ExitCode::refused,
                       fmt::format("The restore needs {}, and {}. Nothing was changed",
                                   shell::mebibytes(static_cast<uint64_t>(added)), reason));
  }

  // --- The writes

  ExitCode apply() {
    ExitCode code = ask({.step = UndoRequest::begin, .prefix = prefix_});
    // Clients may have filled the keyspace while the question was open.
    if (code == ExitCode::ok) code = check_sizes();
    if (code != ExitCode::ok) return code;
    previous_revision_ = link_.status().revision;
    shell::Progress progress("keys restored", steps_.size());
    for (size_t first = 0; first < steps_.size() && code == ExitCode::ok;) {
      const size_t count = batch_size(first);
      code = write(first, count);
      first += count;
      progress.add(count);
    }
    if (!arguments_.has(kAllStepsFlag.name) && skipped_ > kKeysShown)
      shell_.complain(fmt::format("  and {} more like these (--all shows them)", skipped_ - kKeysShown));
    const std::string counts = fmt::format("{} created, {} changed, {} deleted", done_[KeyStep::create],
                                           done_[KeyStep::change], done_[KeyStep::remove]);
    if (code != ExitCode::ok) {
      shell_.complain(
          fmt::format("The restore is not finished: at least {}. To finish it, run the command again{}",
                      counts, same_point()));
      return code;
    }
    shell_.complain(fmt::format("The keys were at revision {} before the restore", previous_revision_));
    if (changed_meanwhile_ > 0) {
      code = shell_.fail(ExitCode::refused,
                         fmt::format("The restore is incomplete: clients have changed {} of the keys. Stop "
                                     "those clients, and run the command again{}",
                                     changed_meanwhile_, same_point()));
    }
    report(counts + (skipped_ > 0 ? fmt::format("; {} skipped", skipped_) : ""), done_, true);
    return code;
  }

  std::string same_point() const { return shell::is_from_file(arguments_) ? "" : " with --at " + point_; }

  size_t batch_size(size_t first) const {
    int64_t room = std::min(kUndoBatchBytes, link_.status().max_write_bytes) - steps_[first].bytes();
    size_t count = 1;
    for (; count < kMaxUndoItems && first + count < steps_.size(); ++count) {
      room -= steps_[first + count].bytes();
      if (room < 0) break;
    }
    return count;
  }

  ExitCode write(size_t first, size_t count) {
    UndoRequest request{.step = UndoRequest::write};
    for (size_t i = first; i < first + count; ++i) {
      const EtcdKey& key = steps_[i].key;
      request.keys.items.push_back(steps_[i].kind == KeyStep::remove
                                       ? UndoKey{key.key, {}, 0, key.mod_revision}
                                       : UndoKey{key.key, key.value, key.lease, key.mod_revision});
    }
    if (const ExitCode code = ask(std::move(request), count); code != ExitCode::ok) return code;
    for (size_t i = 0; i < count; ++i) {
      const KeyStep& step = steps_[first + i];
      const int32_t result = link_.reply().results.items[i];
      if (result != UndoReply::done && result != UndoReply::lease_ended) ++changed_meanwhile_;
      if (result == UndoReply::done) {
        ++done_[step.kind];
      } else if (++skipped_ <= kKeysShown || arguments_.has(kAllStepsFlag.name)) {
        shell_.complain(key_text(step.key.key) + (result == UndoReply::lease_ended
                                                      ? " is left alone: its lease has ended meanwhile"
                                                      : " has changed meanwhile, and stays as it is"));
      }
    }
    return ExitCode::ok;
  }

  ExitCode report(const std::string& text, const StepCounts& counts, bool is_restored) {
    shell::Json document = {{"restored", is_restored},
                            {"revision", wanted_.revision},
                            {"created", counts[KeyStep::create]},
                            {"changed", counts[KeyStep::change]},
                            {"deleted", counts[KeyStep::remove]},
                            {"ended_leases", planned_[KeyStep::keep]},
                            {"skipped", skipped_}};
    if (planned_[KeyStep::held] > 0) document["held"] = planned_[KeyStep::held];
    if (is_from_backup_) document["backup"] = point_;
    if (is_restored) document["previous_revision"] = previous_revision_;
    shell_.out().show(text, document);
    return ExitCode::ok;
  }

  Shell& shell_;
  const Arguments& arguments_;
  const std::string prefix_;
  const bool is_from_backup_;
  UndoLink link_;
  std::string point_;  // the --at that selects the same revision or backup again
  KeyPages wanted_;
  KeyPages present_;
  std::vector<KeyStep> steps_;  // in key order
  StepCounts planned_{};
  StepCounts done_{};
  size_t skipped_ = 0;
  size_t changed_meanwhile_ = 0;  // the others were skipped for an ended lease, which is no failure
  int64_t previous_revision_ = 0;
};

}  // namespace

ExitCode restore_etcd_prefix(Shell& shell, const Arguments& arguments) {
  if (arguments.has(kPrefixFlag.name) && arguments.has(kAllKeysFlag.name))
    return shell.wrong_usage("etcd restore: --prefix and --all-keys exclude each other");
  // An unset variable in a script must not select every key.
  if (arguments.has(kPrefixFlag.name) && arguments.text(kPrefixFlag.name).empty())
    return shell.wrong_usage("etcd restore: the prefix is empty; write --all-keys for all keys");
  if (!arguments.has(shell::kAtFlag.name) && !arguments.has(shell::kFromFlag.name))
    return shell.wrong_usage("etcd restore: give a time or a revision with --at, or backups with --from");
  if (arguments.has(shell::kBumpRevisionFlag.name))
    return shell.wrong_usage("etcd restore: --bump-revision does not apply, because --prefix makes new puts");
  if (arguments.has(shell::kAdminFlag.name))
    return shell.wrong_usage("etcd restore: --admin does not apply, because --prefix uses the client port");
  const auto target = parse_connect_string(shell.options().servers);
  if (!target) return shell.wrong_usage(target.fault().message);
  if (!target->chroot.empty())
    return shell.wrong_usage(
        "-s has a chroot, but an ensemble has only one etcd keyspace; use -s HOST:PORT/");
  return PrefixRestore(shell, arguments, target->hosts).run();
}

}  // namespace paddock::client::tools
