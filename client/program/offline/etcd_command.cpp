// etcd import: loads a snapshot of etcd into a running ensemble (protocol/etcd_snapshot/import_messages.h).
#include <chrono>
#include <optional>
#include <random>
#include <thread>
#include <utility>
#include <vector>

#include "client/program/offline/etcd_restore_command.h"
#include "client/program/offline/etcd_snapshot_source.h"
#include "client/program/offline/etcd_undo.h"
#include "client/program/offline/file_commands.h"
#include "client/program/shell/backups/backup_download.h"
#include "client/program/shell/backups/flags.h"
#include "client/program/shell/commands/consent.h"
#include "client/program/shell/ensemble/attendance.h"
#include "client/program/shell/input/interrupt.h"
#include "client/program/shell/output/progress.h"
#include "protocol/base/text.h"
#include "protocol/jute/codec.h"

namespace paddock::client::tools {
namespace {

using etcd_snapshot::ImportReply;
using etcd_snapshot::ImportRequest;
using etcd_snapshot::Record;
using shell::Arguments;
using shell::ExitCode;
using shell::Shell;

// One request becomes one transaction, which must not hold up the servers' other clients for long.
constexpr size_t kImportBatchBytes = 256 << 10;
constexpr size_t kImportBatchRecords = 1000;
constexpr int kImportAttempts = 5;
constexpr auto kImportPatience = std::chrono::seconds(60);

class EtcdImport {
 public:
  EtcdImport(Shell& shell, const Arguments& arguments, const etcd_snapshot::SnapshotFile& file,
             std::vector<HostPort> servers)
      : shell_(shell), arguments_(arguments), file_(file), servers_(std::move(servers)) {}

  ExitCode run() {
    show_snapshot();
    if (const ExitCode code = server_.emplace(shell_, servers_).begin(arguments_); code != ExitCode::ok)
      return code;
    if (!read_status() || !check_sizes()) return fail();
    show_effects();
    if (arguments_.has("--dry-run")) {
      shell_.out().show("The snapshot can be imported. Nothing was changed", report(false));
      return ExitCode::ok;
    }
    if (!shell::is_agreed(shell_, arguments_)) return shell_.fail(ExitCode::refused, "Nothing was changed");
    return import();
  }

 private:
  const etcd_snapshot::SnapshotFile::Summary& summary() const { return file_.summary(); }
  const etcd_snapshot::Manifest& manifest() const { return summary().info.manifest; }
  etcd_snapshot::Manifest outcome() const { return etcd_snapshot::adjusted(manifest(), revision_before_); }

  // --- The preview

  void show_snapshot() {
    const std::string& version = summary().info.etcd_version;
    shell_.complain(fmt::format("The snapshot{} is intact: revision {}, {}",
                                version.empty() ? "" : " of etcd " + version.substr(0, version.rfind('.')),
                                manifest().revision,
                                shell::mebibytes(static_cast<uint64_t>(manifest().bytes))));
    shell_.complain(fmt::format(
        "  {}, with a history of {}{}", counted(summary().keys, "key"), counted(summary().changes, "change"),
        manifest().compacted > 0 ? fmt::format(", compacted at revision {}", manifest().compacted) : ""));
    shell_.complain("  " + counted(summary().leases, "lease"));
    shell_.complain(fmt::format("  {} and {}; authentication is {}", counted(summary().users, "user"),
                                counted(summary().roles, "role"),
                                manifest().auth_enabled ? "enabled" : "disabled"));
    if (summary().cutoff > 0) {
      shell_.complain(
          fmt::format("Revision {} changed more than {} keys, so the history up to it is left out",
                      summary().cutoff, etcd_snapshot::kMaxImportedChanges));
    }
    if (summary().info.has_corruption_alarm)
      shell_.complain("Warning: etcd had raised its CORRUPT alarm, so its members may hold different data");
  }

  void show_effects() {
    if (outcome().compacted != manifest().compacted) {
      shell_.complain(
          fmt::format("The keyspace was used before and is at revision {}. It will be at revision "
                      "{}, and compacted at revision {}",
                      revision_before_, outcome().revision, outcome().compacted));
    }
    if (status_.leases > 0)
      shell_.complain(fmt::format("The import revokes {} without keys", counted(status_.leases, "lease")));
    shell_.complain(
        "etcd clients will see all of it at once. Znodes and ZooKeeper sessions are not affected");
  }

  bool check_sizes() {
    if (summary().largest_bytes <= status_.max_record_bytes) return true;
    const std::string& key = summary().largest_key;
    return note(ImportReply::refused,
                fmt::format("{} has {} bytes, and the servers accept {}. Raise jute.maxbuffer on all servers",
                            key.empty() ? "A user or role" : fmt::format("The key {:?}", key.substr(0, 200)),
                            summary().largest_bytes, status_.max_record_bytes));
  }

  // --- The transfer

  ExitCode import() {
    for (int attempt = 1;; ++attempt) {
      std::random_device device;
      id_ = std::uniform_int_distribution<int64_t>(1, INT64_MAX)(device);
      if (send(ImportRequest::begin) && send_records() && commit()) break;
      if (failure_ != ImportReply::interrupted) return give_up();
      const std::string cause = message_;
      const bool can_repeat = read_status();
      if (status_.last_import == id_) break;
      if (!can_repeat) return give_up();
      may_have_committed_ = false;
      if (attempt == kImportAttempts) {
        note(ImportReply::interrupted, cause);
        return give_up();
      }
      shell_.complain(cause + "; the import starts again");
    }
    shell_.out().show(fmt::format("Imported {}; the keyspace is at revision {}",
                                  counted(summary().keys, "key"), outcome().revision),
                      report(true));
    return ExitCode::ok;
  }

  bool send_records() {
    shell::Progress progress("records imported", static_cast<size_t>(manifest().records));
    std::vector<std::pair<Record, std::string>> batch;
    size_t bytes = 0;
    const auto flush = [&] {
      std::vector<Record> records;
      for (auto& [record, content] : batch) records.emplace_back(record).bytes = content;
      const bool is_sent = batch.empty() || send(ImportRequest::add, std::move(records));
      progress.add(batch.size());
      batch.clear();
      bytes = 0;
      return is_sent;
    };
    bool is_sent = true;
    const Status scanned = file_.scan([&](const Record& record) -> Status {
      if (batch.size() == kImportBatchRecords || bytes + record.bytes.size() > kImportBatchBytes)
        is_sent = flush();
      batch.emplace_back(record, record.bytes.str());
      bytes += record.bytes.size();
      return is_sent ? ok_status() : Fault{};
    });
    if (!is_sent) return false;
    return scanned ? flush() : note(ImportReply::refused, scanned.fault().message);
  }

  bool commit() {
    may_have_committed_ = true;
    if (send(ImportRequest::commit)) return true;
    may_have_committed_ = failure_ == ImportReply::interrupted;
    return false;
  }

  ExitCode give_up() {
    shell_.complain(
        may_have_committed_
            ? "It is not known whether the import has completed. Run the command again: it refuses "
              "if the keys are there"
            : "Nothing was imported, and the command can be repeated");
    return fail();
  }

  ExitCode fail() {
    if (shell::interrupt::requested()) return shell_.interrupted();
    if (error_ != ErrorCode::ok) return server_->refuse(error_);
    const ExitCode code = failure_ == ImportReply::denied        ? ExitCode::not_permitted
                          : failure_ == ImportReply::interrupted ? ExitCode::unreachable
                                                                 : ExitCode::refused;
    return shell_.fail(code, message_);
  }

  shell::Json report(bool is_imported) const {
    return {{"imported", is_imported},
            {"revision", outcome().revision},
            {"compacted", outcome().compacted},
            {"keys", summary().keys},
            {"changes", summary().changes},
            {"leases", summary().leases},
            {"users", summary().users},
            {"roles", summary().roles},
            {"auth_enabled", manifest().auth_enabled},
            {"bytes", manifest().bytes}};
  }

  // --- Requests. Each returns false after it has called note().

  // Waits through an election.
  bool read_status() {
    const auto deadline = std::chrono::steady_clock::now() + kImportPatience;
    while (!send(ImportRequest::status)) {
      if (failure_ != ImportReply::interrupted || shell::interrupt::requested() ||
          std::chrono::steady_clock::now() > deadline) {
        return false;
      }
      std::this_thread::sleep_for(std::chrono::milliseconds(200));
      // The session may have expired while the user was reading, or while no server was reachable.
      if (server_->has_ended() && server_.emplace(shell_, servers_).begin(arguments_) != ExitCode::ok)
        return false;
    }
    revision_before_ = status_.revision;
    return true;
  }

  bool send(ImportRequest::Step step, std::vector<Record> records = {}) {
    const std::string request = jute::encoded(ImportRequest{step, id_, manifest(), std::move(records)});
    const size_t limit = std::max<size_t>(static_cast<size_t>(status_.max_fragment_bytes), 512);
    for (size_t offset = 0; offset < request.size(); offset += limit) {
      const etcd_snapshot::ImportFragment fragment{static_cast<int64_t>(offset),
                                                   offset + limit >= request.size(),
                                                   std::string_view(request).substr(offset, limit)};
      if (!take_reply(step, server_->inquire(etcd_snapshot::kImportCommand, jute::encoded(fragment))))
        return false;
    }
    return true;
  }

  bool take_reply(ImportRequest::Step step, const Outcome<std::string>& answer) {
    if (!answer) {
      if (shell::exit_code_of(answer.err) == ExitCode::unreachable && answer.err != ErrorCode::unimplemented)
        return note(ImportReply::interrupted, "The connection to " + server_->name() + " was lost");
      note(ImportReply::refused, "");
      error_ = answer.err;
      return false;
    }
    const auto reply = jute::decoded<ImportReply>(answer.value);
    if (!reply) return note(ImportReply::refused, server_->name() + " has sent an invalid response");
    if (step == ImportRequest::status && reply->outcome != ImportReply::interrupted) {
      status_ = *reply;
      status_.message = "";
    }
    return reply->outcome == ImportReply::ok || note(reply->outcome, reply->message.str());
  }

  bool note(int32_t failure, std::string message) {
    failure_ = failure;
    message_ = std::move(message);
    return false;
  }

  Shell& shell_;
  const Arguments& arguments_;
  const etcd_snapshot::SnapshotFile& file_;
  const std::vector<HostPort> servers_;
  std::optional<shell::Attendance> server_;
  ImportReply status_;
  int64_t revision_before_ = 0;
  int64_t id_ = 0;
  bool may_have_committed_ = false;

  // Why the last request failed
  int32_t failure_ = ImportReply::ok;
  std::string message_;
  ErrorCode error_ = ErrorCode::ok;  // of the client protocol
};

ExitCode run_etcd(Shell& shell, const Arguments& arguments) {
  if (arguments.at(0) == "restore") return run_etcd_restore(shell, arguments);
  if (arguments.at(0) != "import" || arguments.count() != 2)
    return shell.wrong_usage("expected: etcd import SNAPSHOT, or etcd restore");
  for (const char* const flag : {"--from", "--at", "--bump-revision", "--admin", "--prefix", "--all-keys",
                                 "--missing", "--all", "--include-held"}) {
    if (arguments.has(flag)) return shell.wrong_usage(fmt::format("{} belongs to etcd restore", flag));
  }
  const auto target = parse_connect_string(shell.options().servers);
  if (!target) return shell.wrong_usage(target.fault().message);
  if (!target->chroot.empty())
    return shell.wrong_usage(
        "-s has a chroot, but an ensemble has only one etcd keyspace; use -s HOST:PORT/");
  const auto file = open_etcd_snapshot(shell, arguments, arguments.at(1));
  if (shell::interrupt::requested()) return shell.interrupted();
  if (!file) return shell.fail(ExitCode::refused, file.fault().message);
  return EtcdImport(shell, arguments, **file, target->hosts).run();
}

}  // namespace

shell::Command etcd_command() {
  return {
      .name = "etcd",
      .parameters = "import SNAPSHOT|restore",
      .summary = "import a file from `etcdctl snapshot save`, or restore etcd's keys and leave znodes alone",
      .flags = {{"--yes", "", "do not ask for confirmation"},
                {"--dry-run", "", "only show what would be imported, or restored with --prefix"},
                shell::kSkipHashCheckFlag,
                {"--from", "DIR", "restore from a backup in DIR, or from an etcd snapshot file"},
                {"--at", "WHEN", "a time or a revision; with --from, a backup's time, zxid or name"},
                kPrefixFlag,
                kAllKeysFlag,
                kMissingKeysFlag,
                shell::kIncludeHeldFlag,
                kAllStepsFlag,
                shell::kBumpRevisionFlag,
                shell::kAllowUnsavedFlag,
                shell::kAdminFlag,
                shell::kDigestFlag},
      .examples = {"etcd import snapshot.db", "etcd restore --from /backups/paddock",
                   "etcd restore --prefix /registry/ --at \"5 min ago\""},
      .least = 1,
      .most = 2,
      .paths = 0,
      .needs_session = false,
      .run = run_etcd,
      .details =
          "'etcd import' loads a snapshot into a running ensemble.\n\n"
          "'etcd restore' with --prefix or --all-keys returns those keys to a time, a revision or a backup.\n"
          "With only --from, it restores etcd's whole keyspace from a backup or a snapshot file.",
      .destroys =
          [](const shell::Arguments& given) { return !given.has("--missing") && !given.has("--dry-run"); },
  };
}

}  // namespace paddock::client::tools
