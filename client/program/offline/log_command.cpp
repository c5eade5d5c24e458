// log dump and log verify: what stands in a transaction log, and whether all of it still does.
#include <charconv>
#include <filesystem>
#include <optional>

#include "client/program/offline/file_commands.h"
#include "client/program/offline/txn_forms.h"
#include "client/program/shell/input/interrupt.h"
#include "client/program/shell/output/json_forms.h"
#include "client/program/shell/shell.h"
#include "server/inspect/log_walk.h"
#include "server/inspect/overlay_env.h"
#include "server/inspect/stored_epochs.h"
#include "server/inspect/stored_tree.h"

namespace paddock::client::tools {
namespace {

using inspect::LogNote;
using shell::Arguments;
using shell::ExitCode;
using shell::Json;
using shell::Shell;

constexpr size_t kMostData = 100;

// "0x1f", or a decimal number.
Result<Zxid> parse_zxid(std::string_view text, std::string_view flag) {
  const bool hex = text.starts_with("0x");
  const std::string_view digits = hex ? text.substr(2) : text;
  uint64_t value = 0;
  const auto [end, error] =
      std::from_chars(digits.data(), digits.data() + digits.size(), value, hex ? 16 : 10);
  if (error != std::errc() || end != digits.data() + digits.size()) {
    return make_fault("{} needs a zxid like 0x1f, not '{}'", flag, text);
  }
  return Zxid{static_cast<int64_t>(value)};
}

struct Range {
  Zxid from{INT64_MIN};
  Zxid to{INT64_MAX};
};

Result<Range> range_of(const Arguments& arguments) {
  Range range;
  for (const auto& [flag, end] : {std::pair("--from", &range.from), std::pair("--to", &range.to)}) {
    if (!arguments.has(flag)) continue;
    const auto zxid = parse_zxid(arguments.text(flag), flag);
    if (!zxid.ok()) return zxid.fault();
    *end = *zxid;
  }
  return range;
}

std::string_view name_of(LogNote::Kind kind) {
  switch (kind) {
    case LogNote::Kind::torn:
      return "torn";
    case LogNote::Kind::gap:
      return "gap";
    case LogNote::Kind::repeated:
      return "repeated";
    case LogNote::Kind::damage:
      return "damage";
  }
  return "unknown";
}

std::string note_text(const LogNote& note) {
  return fmt::format("{}: {} offset {}, behind zxid 0x{:x}: {}", name_of(note.kind), note.file, note.offset,
                     note.behind.value, note.text);
}

Json note_json(const LogNote& note) {
  return {{"kind", name_of(note.kind)},
          {"file", note.file},
          {"offset", note.offset},
          {"behind", shell::hex_text(note.behind.value)},
          {"text", note.text}};
}

// What a server writes meanwhile looks like a write that was cut short.
void warn_if_in_use(Shell& shell, const inspect::LogPlace& log) {
  if (log.maker != inspect::Maker::paddock || log.directory.empty()) return;
  const auto used = inspect::is_in_use(log.directory);
  if (used.ok() && *used) {
    shell.complain(
        fmt::format("A server is writing in {}: its last write may be seen in part", log.directory));
  }
}

// Everything that was legal but is worth knowing, and the damage, as the exit code says it.
ExitCode end_dump(Shell& shell, const inspect::LogReport& report) {
  for (const LogNote& note : report.notes) {
    if (note.kind != LogNote::Kind::damage) shell.complain(note_text(note));
  }
  if (const LogNote* damage = report.damage()) return shell.fail(ExitCode::refused, note_text(*damage));
  return ExitCode::ok;
}

ExitCode dump(Shell& shell, store::Env& env, const inspect::LogPlace& log, const Arguments& arguments) {
  const auto range = range_of(arguments);
  if (!range.ok()) return shell.wrong_usage(range.fault().message);
  const size_t most_data = arguments.has("--data") ? SIZE_MAX : kMostData;
  const bool plain = shell.out().format() == shell::Format::plain;
  const auto report = inspect::walk_log(env, log, [&](const inspect::LoggedTxn& logged) {
    const Zxid zxid = logged.txn.zxid();
    if (zxid >= range->from && zxid <= range->to) {
      shell.out().row(plain ? txn_text(logged.txn, most_data) : std::string(),
                      plain ? Json() : txn_json(logged.txn));
    }
    return zxid < range->to && !shell::interrupt::requested();
  });
  shell.out().flush();
  if (!report.ok()) return shell.fail(ExitCode::refused, report.fault().message);
  if (shell::interrupt::requested()) return shell.interrupted();
  return end_dump(shell, *report);
}

std::string_view verdict_of(const inspect::LogReport& report) {
  if (report.damage() != nullptr) return "damaged";
  const bool torn = std::any_of(report.notes.begin(), report.notes.end(),
                                [](const LogNote& note) { return note.kind == LogNote::Kind::torn; });
  return torn ? "torn" : "whole";
}

using Epochs = std::optional<store::Epochs>;

std::string report_text(const inspect::LogReport& report, const Epochs& epochs) {
  std::string text;
  for (const LogNote& note : report.notes) text += note_text(note) + "\n";
  text += fmt::format("{}: {} transaction{}", verdict_of(report), report.transactions,
                      report.transactions == 1 ? "" : "s");
  if (report.transactions > 0)
    text += fmt::format(", 0x{:x} to 0x{:x}", report.first.value, report.last.value);
  text += fmt::format(", in {} file{}", report.files, report.files == 1 ? "" : "s");
  if (report.committed) text += fmt::format("; known to be committed up to 0x{:x}", report.committed->value);
  if (epochs) text += fmt::format("; epochs: accepted {}, current {}", epochs->accepted, epochs->current);
  return text;
}

Json report_json(const inspect::LogPlace& log, const inspect::LogReport& report, const Epochs& epochs) {
  Json object = {{"verdict", verdict_of(report)},
                 {"log", log.maker == inspect::Maker::paddock ? "paddock" : "zookeeper"},
                 {"files", report.files},
                 {"transactions", report.transactions},
                 {"first", shell::hex_text(report.first.value)},
                 {"last", shell::hex_text(report.last.value)}};
  if (report.committed) object["committed"] = shell::hex_text(report.committed->value);
  if (epochs) {
    object["acceptedEpoch"] = epochs->accepted;
    object["currentEpoch"] = epochs->current;
  }
  object["notes"] = Json::array();
  for (const LogNote& note : report.notes) object["notes"].push_back(note_json(note));
  return object;
}

// Adds corruption to `report`. Returns the zxid of a checkpoint that was found intact.
std::optional<Zxid> verify_checkpoint(Shell& shell, const std::string& data_dir, inspect::LogReport& report) {
  const auto directory = inspect::state_directory_of(data_dir);
  if (!directory) {
    shell.complain("The checkpoint was not verified. Name both directories: log verify DATALOGDIR DATADIR");
    return std::nullopt;
  }
  if (const auto used = inspect::is_in_use(*directory); used.ok() && *used) {
    shell.complain("The checkpoint of a running server was not verified. Use: paddock scrub");
    return std::nullopt;
  }
  auto zxid = inspect::verify_stored_state(*directory);
  if (zxid.ok() && report.base && *report.base > *zxid) {
    zxid = make_fault("the log begins after zxid 0x{:x}, but the checkpoint ends at 0x{:x}",
                      report.base->value, zxid->value);
  }
  if (zxid.ok()) return *zxid;
  report.notes.push_back({LogNote::Kind::damage, *directory, 0, report.last, zxid.fault().message});
  return std::nullopt;
}

// Adds to `report` why no server would start from these directories. Intact files can still be too few.
void verify_start(const inspect::LogPlace& log, const std::string& data_dir, inspect::LogReport& report) {
  if (log.maker != inspect::Maker::paddock || log.directory.empty() || report.damage() != nullptr) return;
  const std::string directory = inspect::state_directory_of(data_dir).value_or(log.directory);
  const auto used = inspect::is_in_use(directory);
  if ((used.ok() && *used) || inspect::is_separate_log(directory)) return;
  if (const Status starts = inspect::expect_startable(directory, log.directory); !starts.ok())
    report.notes.push_back({LogNote::Kind::damage, directory, 0, report.last, starts.fault().message});
}

// `data_dir`: where to look for the checkpoint; empty: nowhere.
ExitCode verify(Shell& shell, store::Env& env, const inspect::LogPlace& log, const std::string& data_dir) {
  auto report =
      inspect::walk_log(env, log, [](const inspect::LoggedTxn&) { return !shell::interrupt::requested(); });
  if (!report.ok()) return shell.fail(ExitCode::refused, report.fault().message);
  if (shell::interrupt::requested()) return shell.interrupted();
  Epochs epochs;
  if (report->damage() == nullptr) {
    // The repair of a copy ends its log with a segment that exists only in memory.
    if (std::error_code error; !log.files.empty() && !std::filesystem::exists(log.files.back(), error))
      --report->files;
    const auto beside = inspect::epochs_beside(env, log, report->last);
    if (beside.ok()) {
      epochs = *beside;
    } else {
      report->notes.push_back(
          {LogNote::Kind::damage, log.directory, 0, report->last, beside.fault().message});
    }
  }
  const auto checkpoint = data_dir.empty() ? std::nullopt : verify_checkpoint(shell, data_dir, *report);
  verify_start(log, data_dir, *report);
  Json json = report_json(log, *report, epochs);
  if (checkpoint) json["checkpoint"] = shell::hex_text(checkpoint->value);
  shell.out().show(report_text(*report, epochs), json);
  return report->damage() == nullptr ? ExitCode::ok : ExitCode::refused;
}

ExitCode run_log(Shell& shell, const Arguments& arguments) {
  const std::string& what = arguments.at(0);
  if (what != "dump" && what != "verify") {
    return shell.wrong_usage(fmt::format("log: expected dump or verify, not '{}'", what));
  }
  const bool has_data_dir = arguments.count() > 2;
  if (has_data_dir && what == "dump") return shell.wrong_usage("log dump: too many arguments");
  if (has_data_dir && !inspect::state_directory_of(arguments.at(2)))
    return shell.fail(ExitCode::refused, arguments.at(2) + " is not a dataDir of Paddock");
  inspect::OverlayEnv env;
  const auto log = inspect::find_repaired_log(
      env, arguments.at(1), has_data_dir ? inspect::state_directory_of(arguments.at(2)).value_or("") : "");
  if (!log.ok()) return shell.fail(ExitCode::refused, log.fault().message);
  warn_if_in_use(shell, *log);
  if (what == "dump") return dump(shell, env, *log, arguments);
  const std::string beside = log->maker == inspect::Maker::paddock ? log->directory : std::string();
  return verify(shell, env, *log, has_data_dir ? arguments.at(2) : beside);
}

}  // namespace

shell::Command log_command() {
  return {
      .name = "log",
      .parameters = "dump|verify FILE|DIRECTORY [DATADIR]",
      .summary = "print or verify a transaction log of Paddock (with its checkpoint) or Apache ZooKeeper",
      .flags = {{"--from", "ZXID", "dump: start at this transaction"},
                {"--to", "ZXID", "dump: stop after this transaction"},
                {"--data", "",
                 "dump: print all data, not only the first 100 bytes (JSON always has all data)"}},
      .examples = {"log dump /var/lib/paddock", "log dump --from 0x100000001 version-2/log.1",
                   "log verify /var/lib/zookeeper/version-2"},
      .least = 2,
      .most = 3,
      .paths = 0,
      .needs_session = false,
      .run = run_log,
      .is_offline = true,
  };
}

}  // namespace paddock::client::tools
