// histories: which histories there are, and what an operator decides about them.
#include <fmt/chrono.h>

#include <algorithm>
#include <optional>
#include <set>

#include "client/program/offline/damaged_data.h"
#include "client/program/offline/file_commands.h"
#include "client/program/offline/held_history.h"
#include "client/program/offline/history_files.h"
#include "client/program/shell/backups/backup_choice.h"
#include "client/program/shell/backups/flags.h"
#include "client/program/shell/commands/consent.h"
#include "client/program/shell/connection_diagnosis.h"
#include "client/program/shell/ensemble/ensemble.h"
#include "client/program/shell/ensemble/four_letter.h"
#include "client/program/shell/output/json_forms.h"
#include "client/program/shell/shell.h"
#include "server/recovery/ownership.h"
#include "server/recovery/recovery_request.h"
#include "server/store/directory/survey.h"

namespace paddock::client::tools {
namespace {

using shell::Arguments;
using shell::ExitCode;
using shell::Json;
using shell::Shell;

store::DataDirs place_of(const Arguments& arguments, size_t index = 1) {
  return store::locate_dirs(arguments.at(index), arguments.text("--log-dir"));
}

// --- show

std::string written_text(int64_t ms) {
  if (ms == 0) return "never";
  return fmt::format("{:%Y-%m-%d %H:%M:%S} UTC", fmt::gmtime(static_cast<std::time_t>(ms / 1000)));
}

std::vector<HeldHistory> ask_for_histories(Shell& shell) {
  const std::vector<HostPort> servers = parse_connect_string(shell.options().servers).value().hosts;
  const auto answers = shell::ask_servers(servers, "hist", shell.options().connection.transport);
  if (std::ranges::none_of(answers, [](const auto& answer) { return answer.ok(); }))
    shell::print_diagnoses(servers, shell.options().connection);
  std::vector<HeldHistory> held;
  for (size_t i = 0; i < servers.size(); ++i) {
    const std::string name = to_string(servers[i]);
    if (answers[i].ok()) {
      held.push_back(parse_hist(name, answers[i].value().text));
    } else {
      held.emplace_back();
      held.back().where = name;
      held.back().trouble = answers[i].fault().message;
    }
  }
  return held;
}

std::vector<HeldHistory> read_histories(const Arguments& arguments) {
  std::vector<HeldHistory> held;
  for (size_t i = 1; i < arguments.count(); ++i) {
    const store::DataDirs dirs = place_of(arguments, i);
    held.push_back(read_held_history(dirs.roots()));
    for (const std::string& name : names_aside(dirs)) held.push_back(read_held_history(store_aside(dirs, name)));
    for (const std::string& name : names_damaged(dirs)) {
      held.push_back(examine_damaged(dirs, name).held);
      held.back().reason = fmt::format("usable; to put it back: paddock histories back {} {}", dirs.arguments(), name);
    }
  }
  return held;
}

Json history_row(const HeldHistory& held, int number) {
  if (!held.trouble.empty()) return {{"history", nullptr}, {"where", held.where}, {"notes", held.trouble}};
  if (number < 0) return {{"history", nullptr}, {"where", held.where}, {"notes", "holds no data"}};
  std::string voters;
  if (held.account.lineage.voters) {
    for (const auto& [id, member] : held.account.lineage.voters->members)
      voters += fmt::format("{}{}", voters.empty() ? "" : ",", id.value);
  }
  return {{"history", std::string(1, static_cast<char>('A' + number % 26))},
          {"where", held.where},
          {"name", held.account.lineage.name()},
          {"epoch", held.epoch},
          {"zxid", shell::hex_text(held.last.value)},
          {"nodes", held.nodes},
          {"written", written_text(held.written_ms)},
          {"served_by", voters.empty() ? "alone" : voters},
          {"notes", held.reason}};
}

ExitCode show_histories(Shell& shell, const Arguments& arguments) {
  const auto held = arguments.count() > 1 ? read_histories(arguments) : ask_for_histories(shell);
  const std::vector<int> numbers = tell_apart(held);
  std::vector<Json> rows;
  for (size_t i = 0; i < held.size(); ++i) rows.push_back(history_row(held[i], numbers[i]));
  if (shell.out().format() == shell::Format::json) {
    for (const Json& row : rows) shell.out().row("", row);
  } else {
    shell.out().raw(shell::table_text(rows) + '\n');
  }
  const bool several = std::ranges::any_of(numbers, [](int number) { return number > 0; });
  return several ? ExitCode::refused : ExitCode::ok;
}

// --- What changes something

bool names_directory(const Arguments& arguments) {
  return arguments.count() > 1;
}

bool is_agreed(Shell& shell, const Arguments& arguments, std::string_view what) {
  if (!arguments.has("--yes")) shell.complain(what);
  return shell::is_agreed(shell, arguments, !names_directory(arguments));
}

std::string account_of(const HeldHistory& held) {
  if (!held.trouble.empty()) return held.trouble;
  return fmt::format("{} nodes up to zxid 0x{:x}, last written {}", held.nodes, held.last.value,
                     written_text(held.written_ms));
}

ExitCode not_agreed(Shell& shell) {
  return shell.fail(ExitCode::refused, "Nothing was changed");
}

ExitCode aside(Shell& shell, const Arguments& arguments) {
  const store::DataDirs place = place_of(arguments);
  const HeldHistory held = read_held_history(place.roots());
  const std::string what = fmt::format(
      "{} holds {}. This data will be quarantined. The server will then start without data, and copy the "
      "data of its ensemble",
      place.data_dir, account_of(held));
  if (!is_agreed(shell, arguments, what)) return not_agreed(shell);
  const auto name = put_aside(place, arguments.count() > 2 ? arguments.at(2) : "");
  if (!name.ok()) return shell.fail(ExitCode::refused, name.fault().message);
  const std::string path = place.store(*name).data;
  shell.out().show(fmt::format("{}. To undo this: paddock histories back {} {}", path, place.arguments({}, /*is_log_lost=*/place.log_dir == place.data_dir), *name),
                   {{"name", *name}, {"path", path}});
  return ExitCode::ok;
}

ExitCode back(Shell& shell, const Arguments& arguments) {
  if (arguments.count() < 3) return shell.wrong_usage("histories back: expected DATADIR NAME");
  const store::DataDirs place = place_of(arguments);
  const std::string& name = arguments.at(2);
  std::optional<DamagedData> damaged;
  if (std::ranges::count(names_aside(place), name) == 0 && std::ranges::count(names_damaged(place), name) > 0)
    damaged = examine_damaged(place, name);
  if (const Status found = damaged ? ok_status() : expect_store(place, name); !found.ok())
    return shell.fail(ExitCode::refused, found.fault().message);
  const HeldHistory held =
      damaged ? damaged->held
              : read_held_history(store_aside(place, name));
  if (damaged && !held.trouble.empty())
    return shell.fail(ExitCode::refused,
                      fmt::format("{} is {}. Nothing was changed", held.where, held.trouble));
  const std::string what = fmt::format(
      "{} holds {}. It will become the server's data again, and the server's current data will be "
      "quarantined",
      held.where, account_of(held));
  if (!is_agreed(shell, arguments, what)) return not_agreed(shell);
  const auto replaced = damaged ? bring_back_damaged(place, *damaged) : bring_back(place, name);
  if (!replaced.ok()) return shell.fail(ExitCode::refused, replaced.fault().message);
  const std::string rest =
      replaced->empty() ? ""
                        : "; the previous data is in " + place.store(*replaced).data;
  shell.out().show(place.store().data + rest, {{"aside", *replaced}});
  return ExitCode::ok;
}

// It asks for no confirmation, because the message that suggests it has said what the copy lacks.
ExitCode accept_copy(Shell& shell, const Arguments& arguments) {
  const auto copy = accept_copy_at(place_of(arguments));
  if (!copy.ok()) return shell.fail(ExitCode::refused, copy.fault().message);
  if (!copy->doubt().empty()) shell.complain("It may lack writes from before it began: " + copy->doubt());
  shell.out().show(fmt::format("The copy reaches zxid 0x{:x}. Start the server", copy->last().value),
                   {{"zxid", shell::hex_text(copy->last().value)}});
  return ExitCode::ok;
}

std::string loss_of(const std::optional<zab::Membership>& voters, const HeldHistory& held) {
  std::string others;
  if (voters) {
    for (const auto& [id, member] : voters->members) others += fmt::format(" {}", id.value);
  }
  if (voters && others.empty()) return "This server was the only one, so nothing is missing";
  return fmt::format(
      "The voters were{}. Writes that other voters acknowledged after zxid 0x{:x} will be lost",
      others.empty() ? " not recorded" : " servers" + others, held.last.value);
}

ExitCode report_recovery(Shell& shell, Zxid last, int64_t revision, const std::string& text) {
  Json report = {{"zxid", shell::hex_text(last.value)}};
  if (revision != 0) {
    shell.complain(fmt::format("etcd's keyspace continues at revision {}, and is compacted there", revision));
    report["revision"] = revision;
  }
  shell.out().show(text, report);
  return ExitCode::ok;
}

ExitCode recover_stopped(Shell& shell, const Arguments& arguments, int64_t bump) {
  const store::DataDirs place = place_of(arguments);
  if (Status stopped = expect_stopped(place); !stopped.ok())
    return shell.fail(ExitCode::refused, stopped.fault().message);
  const HeldHistory held = read_held_history(place.roots());
  const auto voters = last_voters(place);
  if (!voters.ok()) return shell.fail(ExitCode::refused, voters.fault().message);
  const std::string what = fmt::format(
      "{} holds {}. {}. All ZooKeeper sessions will expire. The ensemble will continue from this data alone",
      place.data_dir, account_of(held), loss_of(*voters, held));
  if (!is_agreed(shell, arguments, what)) return not_agreed(shell);
  const auto revision = recover_alone(place, bump);
  if (!revision.ok()) return shell.fail(ExitCode::refused, revision.fault().message);
  return report_recovery(
      shell, held.last, revision->value_or(0),
      "Start this server, and then the other servers with empty data directories: they copy its data");
}

// `offer`: the server's response to the request without a confirmation.
ExitCode recover_running(Shell& shell, const Arguments& arguments, int64_t bump, const std::string& data_dir,
                         const Result<recovery::Response>& offer) {
  if (!offer.ok()) return shell.fail(ExitCode::refused, offer.fault().message);
  const std::string what = fmt::format(
      "Server {} holds {} nodes up to zxid 0x{:x}, last written {}. {}. All ZooKeeper sessions will expire. "
      "The ensemble will continue from this data alone",
      offer->server.value, offer->nodes, offer->last.value, written_text(offer->written_ms), offer->remark);
  if (!is_agreed(shell, arguments, what)) return not_agreed(shell);
  const auto done = recovery::send_request(data_dir, {true, offer->last, bump});
  if (!done.ok()) return shell.fail(ExitCode::refused, done.fault().message);
  return report_recovery(shell, done->last, done->revision,
                         fmt::format("Server {} continues from zxid 0x{:x}. {}", done->server.value,
                                     done->last.value, done->remark));
}

// Without DATADIR: the one server of -s that runs on this machine. Servers often have the same path.
ExitCode recover_local(Shell& shell, const Arguments& arguments, int64_t bump) {
  const std::vector<HeldHistory> servers = ask_for_histories(shell);
  std::set<std::string> directories;
  for (const HeldHistory& held : servers) {
    if (held.data_dir.empty()) {
      if (!held.trouble.empty()) continue;
      return shell.fail(ExitCode::refused,
                        fmt::format("Nothing was changed, because {} has a leader", held.where));
    }
    recovery::keep_owners({held.data_dir});
    const auto is_running = recovery::is_server_running(held.data_dir);
    if (!is_running.ok()) return shell.fail(ExitCode::refused, is_running.fault().message);
    if (*is_running) directories.insert(held.data_dir);
  }
  const std::string usage =
      "histories continue: name DATADIR, or run it on the server's machine with only that server in -s";
  if (directories.size() != 1) return shell.wrong_usage(usage);
  const std::string& data_dir = *directories.begin();
  const auto offer = recovery::send_request(data_dir, {});
  const auto is_responder = [&](const HeldHistory& held) {
    return held.data_dir == data_dir && held.server == offer->server.value;
  };
  if (offer.ok() && std::ranges::none_of(servers, is_responder)) return shell.wrong_usage(usage);
  return recover_running(shell, arguments, bump, data_dir, offer);
}

ExitCode go_on(Shell& shell, const Arguments& arguments) {
  const auto bump = shell::revision_bump_of(arguments);
  if (!bump.ok()) return shell.wrong_usage(bump.fault().message);
  if (arguments.count() < 2) return recover_local(shell, arguments, *bump);
  const std::string data_dir = place_of(arguments).data_dir;
  const auto is_running = recovery::is_server_running(data_dir);
  if (!is_running.ok()) return shell.fail(ExitCode::refused, is_running.fault().message);
  if (!*is_running) return recover_stopped(shell, arguments, *bump);
  return recover_running(shell, arguments, *bump, data_dir, recovery::send_request(data_dir, {}));
}

ExitCode run_histories(Shell& shell, const Arguments& arguments) {
  const std::string what = arguments.count() == 0 ? "show" : arguments.at(0);
  if (what != "continue" && arguments.has(shell::kBumpRevisionFlag.name))
    return shell.wrong_usage("--bump-revision belongs to histories continue");
  if (what == "show") return show_histories(shell, arguments);
  if (what != "aside" && what != "back" && what != "continue" && what != "accept-copy")
    return shell.wrong_usage(
        fmt::format("histories: expected show, aside, back, continue or accept-copy, not '{}'", what));
  const size_t most = what == "aside" || what == "back" ? 3 : 2;
  if (arguments.count() > most) {
    return shell.wrong_usage(fmt::format("histories {}: unexpected argument '{}'", what, arguments.at(most)));
  }
  if (names_directory(arguments)) recovery::keep_owners(place_of(arguments));
  if (what == "continue") return go_on(shell, arguments);
  if (arguments.count() < 2) return shell.wrong_usage(fmt::format("histories {}: DATADIR is missing", what));
  if (Status stopped = expect_stopped(place_of(arguments)); !stopped.ok()) {
    return shell.fail(ExitCode::refused, stopped.fault().message);
  }
  if (what == "accept-copy") return accept_copy(shell, arguments);
  return what == "aside" ? aside(shell, arguments) : back(shell, arguments);
}

}  // namespace

shell::Command histories_command() {
  return {
      .name = "histories",
      .parameters = "[show|aside|back|continue|accept-copy] [DATADIR] [NAME]",
      .summary = "show which cluster each server's data belongs to, quarantine data, or force recovery",
      .flags = {{"--log-dir", "DIR", "the server's dataLogDir, if it differs from DATADIR"},
                shell::kBumpRevisionFlag,
                {"--yes", "", "do not ask for confirmation"}},
      .examples = {"histories", "histories show /var/lib/paddock", "histories aside /var/lib/paddock old",
                   "histories back /var/lib/paddock old", "histories continue /var/lib/paddock"},
      .least = 0,
      .most = shell::kAnyNumber,
      .paths = 0,
      .needs_session = false,
      .run = run_histories,
      .details =
          "Without arguments, it shows the cluster identity of the running servers. 'show DATADIR...' shows that of\n"
          "stopped servers, with their quarantined data. Both exit with 1 if the identities differ.\n\n"
          "'aside' quarantines a server's data, and 'back' brings it back. 'continue' forces recovery from a survivor.\n"
          "Of these three, only 'continue' works on a running server and takes --bump-revision.\n\n"
          "'accept-copy' opens a copy of a running server's directory that a start has refused or quarantined.",
      .is_offline_with = names_directory,
  };
}

}  // namespace paddock::client::tools
