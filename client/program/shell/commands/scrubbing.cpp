#include "client/program/shell/commands/scrubbing.h"

#include <algorithm>
#include <chrono>
#include <thread>

#include "client/program/shell/ensemble/inquiry.h"
#include "client/program/shell/input/interrupt.h"
#include "client/program/shell/shell.h"
#include "protocol/reports/health.h"

namespace paddock::client::shell {
namespace {

constexpr std::chrono::milliseconds kScrubStatusPoll{200};
// An election interrupts the connections, but not the scrub.
constexpr std::chrono::seconds kScrubSilenceLimit{30};

struct ServerScrub {
  std::string server;
  Json first;  // the first response
  Json latest;
  std::chrono::steady_clock::time_point heard = std::chrono::steady_clock::now();
  bool is_lost = false;  // the server has restarted, or does not respond

  static int64_t number_in(const Json& status, const char* key) {
    const auto found = status.find(key);
    return found != status.end() && found->is_number_integer() ? found->get<int64_t>() : -1;
  }
  Json field(const char* key) const { return latest.value(key, Json()); }
  bool is_finished() const {
    return is_lost || field("repair_failing") == true || field("corrupt") == "memory" ||
           number_in(latest, "completed") >= number_in(first, "number");
  }
  std::string_view result() const {
    if (is_lost) return "interrupted";
    if (field("corrupt").is_string()) return "corrupt";
    for (const char* const count : {"repairs", "memory_repairs"}) {
      if (number_in(latest, count) > number_in(first, count)) return "repaired";
    }
    if (first.contains("number")) return is_finished() ? "intact" : "running";
    return field("running") == true ? "running" : "idle";
  }
  std::string age(const char* key) const {
    const int64_t ms = number_in(latest, key);
    return ms < 0 ? "never" : reports::duration_text(ms) + " ago";
  }
};

ExitCode await_scrubs(Shell& shell, Inquiry& inquiry, std::vector<ServerScrub>& scrubs) {
  while (!std::ranges::all_of(scrubs, &ServerScrub::is_finished)) {
    std::this_thread::sleep_for(kScrubStatusPoll);
    if (interrupt::requested()) return shell.interrupted();
    std::vector<Inquiry::Said> said;
    if (const ExitCode code = inquiry.ask("scrub_status", Json::object(), said); code != ExitCode::ok)
      return code;
    const auto now = std::chrono::steady_clock::now();
    for (ServerScrub& scrub : scrubs) {
      if (scrub.is_finished()) continue;
      if (const auto found = std::ranges::find(said, scrub.server, &Inquiry::Said::server);
          found != said.end()) {
        scrub.latest = found->answer;
        scrub.heard = now;
      }
      scrub.is_lost = now > scrub.heard + kScrubSilenceLimit ||
                      scrub.field("instance") != scrub.first.value("instance", Json());
    }
  }
  return ExitCode::ok;
}

void show_scrubs(Shell& shell, const std::vector<ServerScrub>& scrubs) {
  std::vector<Json> rows;
  for (const ServerScrub& scrub : scrubs) {
    Json row = {{"server", scrub.server}, {"result", scrub.result()}};
    if (shell.out().format() == Format::json) {
      row.update(scrub.latest);
      shell.out().row("", row);
      continue;
    }
    row["bytes"] = scrub.field("verified_bytes");
    row["last_scrub"] = scrub.age("scrub_age_ms");
    row["repairs"] = scrub.field("repairs");
    row["last_repair"] = scrub.age("repair_age_ms");
    rows.push_back(std::move(row));
  }
  if (!rows.empty()) shell.out().raw(table_text(rows) + '\n');
}

ExitCode run_scrub(Shell& shell, const Arguments& arguments) {
  const bool starts = !arguments.has("--status");
  Inquiry inquiry(shell);
  std::vector<Inquiry::Said> said;
  ExitCode code = inquiry.begin(arguments, arguments.count() > 0 ? arguments.at(0) : std::string());
  if (code == ExitCode::ok) code = inquiry.ask(starts ? "scrub" : "scrub_status", Json::object(), said);
  std::vector<ServerScrub> scrubs;
  scrubs.reserve(said.size());
  for (const auto& [server, answer] : said) scrubs.push_back({server, answer, answer});
  if (code == ExitCode::ok && starts && !arguments.has("--no-wait"))
    code = await_scrubs(shell, inquiry, scrubs);
  if (code != ExitCode::ok) return code;
  show_scrubs(shell, scrubs);
  if (scrubs.size() < inquiry.wanted_servers()) {
    return shell.fail(ExitCode::refused,
                      fmt::format("Only {} of {} servers responded. If the others run, list them all with -s",
                                  scrubs.size(), inquiry.wanted_servers()));
  }
  const auto has_failed = [](const ServerScrub& scrub) {
    return scrub.is_lost || scrub.result() == "corrupt";
  };
  return std::ranges::any_of(scrubs, has_failed) ? ExitCode::refused : ExitCode::ok;
}

}  // namespace

Command scrub_command() {
  return {
      .name = "scrub",
      .parameters = "[HOST:PORT]",
      .summary = "verify the files and memory of running servers, and repair corruption",
      .flags = {{"--no-wait", "", "start the scrub and return"},
                {"--status", "", "show the last scrub and repair, and start nothing"},
                kDigestFlag},
      .examples = {"scrub", "scrub --status"},
      .most = 1,
      .paths = 0,
      .needs_session = false,
      .run = run_scrub,
  };
}

}  // namespace paddock::client::shell
