// top, slow, events and limit: who makes the load, what was slow, what has happened, and how a client is
// slowed down.
#include <unistd.h>

#include <algorithm>
#include <array>
#include <boost/asio/ip/address.hpp>
#include <chrono>
#include <optional>
#include <thread>

#include "client/program/shell/ensemble/inquiry.h"
#include "client/program/shell/ensemble/load_text.h"
#include "client/program/shell/input/interrupt.h"
#include "client/program/shell/output/standard_output.h"
#include "client/program/shell/output/text_forms.h"
#include "client/program/shell/shell.h"
#include "protocol/base/paths.h"
#include "protocol/base/utf8.h"
#include "protocol/reports/load_ranking.h"

namespace paddock::client::shell {
namespace {

using Said = std::vector<Inquiry::Said>;

constexpr int64_t kMostRows = 100;
constexpr auto kRefresh = std::chrono::seconds(2);

constexpr FlagSpec kCountFlag{"-n", "COUNT", "maximum number of entries in each list"};

std::string only_server(const Arguments& arguments) {
  return arguments.count() > 0 ? arguments.at(0) : std::string();
}

std::string moment_text(int64_t ms) {
  return fmt::format("{}.{:03}", local_time_text(ms, "%Y-%m-%d %H:%M:%S"), ms % 1000);
}

// A table in the plain form as well. `rows`: as JSON has them, one a line; `shown`: as people read them.
void show_rows(Shell& shell, const std::vector<Json>& rows, const std::vector<Json>& shown,
               std::string_view none) {
  if (shell.out().format() == Format::json) {
    for (const Json& row : rows) shell.out().row("", row);
  } else {
    shell.out().raw((shown.empty() ? std::string(none) : table_text(shown)) + '\n');
  }
}

// The entries of `list` of all servers, each with its server in front, the newest first.
std::vector<Json> newest_of(const Said& said, const char* list, size_t count) {
  std::vector<Json> rows;
  for (const auto& [server, answer] : said) {
    const auto entries = answer.find(list);
    if (entries == answer.end()) continue;
    for (const Json& entry : *entries) {
      Json row = {{"server", server}};
      row.update(entry);
      rows.push_back(std::move(row));
    }
  }
  std::ranges::stable_sort(rows, std::greater<>(),
                           [](const Json& row) { return row.value("time_ms", int64_t{0}); });
  rows.resize(std::min(rows.size(), count));
  return rows;
}

// --- top

// False: enough was seen.
bool wait_for_refresh() {
  constexpr auto kLook = std::chrono::milliseconds(50);
  for (auto waited = std::chrono::milliseconds(0); waited < kRefresh; waited += kLook) {
    if (interrupt::requested()) return false;
    std::this_thread::sleep_for(kLook);
  }
  return !interrupt::requested();
}

bool tells_of_all(const Json& answer) {
  return answer.contains("servers") && answer.value("missing", Json::array()).empty();
}

// `wanted` has "servers" while one server asks the others. An earlier version does not do that, and where one
// of the others does not answer this shell is to say why. Then it asks each itself.
ExitCode ask_for_load(Shell& shell, const Arguments& arguments, std::optional<Inquiry>& inquiry, Json& wanted,
                      Said& said) {
  if (const ExitCode code = inquiry->ask("top", wanted, said); code != ExitCode::ok) return code;
  if (!wanted.contains("servers") || tells_of_all(said.front().answer)) return ExitCode::ok;
  wanted.erase("servers");
  inquiry.emplace(shell);
  if (const ExitCode code = inquiry->begin(arguments, ""); code != ExitCode::ok) return code;
  return inquiry->ask("top", wanted, said);
}

// The shell and the console read the configuration and the quotas below /zookeeper themselves.
void drop_internal_paths(Json& answer) {
  for (const char* list : {"subtrees", "paths"}) {
    Json kept = Json::array();
    for (const Json& row : answer.value(list, Json::array())) {
      if (!is_at_or_below(row.value("name", std::string()), "/zookeeper")) kept.push_back(row);
    }
    answer[list] = std::move(kept);
  }
}

ExitCode run_top(Shell& shell, const Arguments& arguments) {
  const auto count = arguments.count_of("-n", 5);
  if (!count || *count < 1 || *count > static_cast<size_t>(kMostRows))
    return shell.wrong_usage(fmt::format("-n needs a number from 1 to {}", kMostRows));
  // All that a server tells: what is far down on each of them may be far up on all together.
  Json wanted = {{"by", arguments.has("--by") ? arguments.text("--by") : "requests"},
                 {"window", arguments.has("--day") ? "day" : "minute"},
                 {"count", kMostRows}};
  const std::string server = only_server(arguments);
  if (server.empty()) wanted["servers"] = "all";
  std::optional<Inquiry> inquiry(std::in_place, shell);
  const ExitCode begun =
      server.empty() ? inquiry->begin_at_any(arguments) : inquiry->begin(arguments, server);
  if (begun != ExitCode::ok) return begun;
  const bool refreshes =
      shell.out().format() != Format::json && !arguments.has("--once") && ::isatty(STDOUT_FILENO) != 0;
  do {
    Said said;
    if (const ExitCode code = ask_for_load(shell, arguments, inquiry, wanted, said); code != ExitCode::ok)
      return code;
    std::vector<Json> answers;
    for (Inquiry::Said& each : said) answers.push_back(std::move(each.answer));
    const size_t servers = wanted.contains("servers") ? answers.front()["servers"].size() : answers.size();
    if (shell.out().format() != Format::json) std::ranges::for_each(answers, drop_internal_paths);
    const Json joined = reports::joined(answers, *count);
    if (shell.out().format() == Format::json) {
      shell.out().show("", joined);
    } else {
      if (refreshes) shell.out().clear_screen();
      shell.out().raw(top_text(joined, servers) + '\n');
      flush_output();
    }
  } while (refreshes && wait_for_refresh());
  interrupt::clear();
  return ExitCode::ok;
}

// --- slow and events

ExitCode run_slow(Shell& shell, const Arguments& arguments) {
  const auto count = arguments.count_of("-n", 20);
  if (!count || *count < 1 || *count > static_cast<size_t>(kMostRows))
    return shell.wrong_usage(fmt::format("-n needs a number from 1 to {}", kMostRows));
  Inquiry inquiry(shell);
  if (const ExitCode code = inquiry.begin(arguments, only_server(arguments)); code != ExitCode::ok)
    return code;
  Said said;
  if (const ExitCode code = inquiry.ask("slow_requests", {{"count", *count}}, said); code != ExitCode::ok)
    return code;
  const std::vector<Json> rows = newest_of(said, "requests", *count);
  std::vector<Json> shown;
  shown.reserve(rows.size());
  for (const Json& row : rows) {
    shown.push_back({{"answered", moment_text(row.value("time_ms", int64_t{0}))},
                     {"ms", row.value("took_ms", 0.0)},
                     {"part", row.value("part", "")},
                     {"operation", row.value("operation", "")},
                     {"path", row.value("path", "")},
                     {"client", row.value("client", "")},
                     {"server", row["server"]}});
  }
  show_rows(shell, rows, shown, "No request was slow");
  return ExitCode::ok;
}

ExitCode run_events(Shell& shell, const Arguments& arguments) {
  constexpr size_t kMostEvents = 1000;
  const auto count = arguments.count_of("-n", 20);
  if (!count || *count < 1 || *count > kMostEvents)
    return shell.wrong_usage(fmt::format("-n needs a number from 1 to {}", kMostEvents));
  Inquiry inquiry(shell);
  if (const ExitCode code = inquiry.begin(arguments, only_server(arguments)); code != ExitCode::ok)
    return code;
  Said said;
  if (const ExitCode code = inquiry.ask("events", {{"count", *count}}, said); code != ExitCode::ok)
    return code;
  std::vector<Json> rows = newest_of(said, "events", *count);
  std::ranges::reverse(rows);  // as a log: the newest is above the prompt
  std::vector<Json> shown;
  shown.reserve(rows.size());
  for (const Json& row : rows) {
    shown.push_back({{"time", moment_text(row.value("time_ms", int64_t{0}))},
                     {"server", row["server"]},
                     {"level", row.value("level", "")},
                     {"what", row.value("text", "")}});
  }
  show_rows(shell, rows, shown, "Nothing has happened");
  return ExitCode::ok;
}

// --- limit

// As servers name the addresses of clients: IPv6 in eight groups.
std::string address_name(const boost::asio::ip::address& address) {
  if (address.is_v4()) return address.to_string();
  const auto bytes = address.to_v6().to_bytes();
  std::string text;
  for (size_t i = 0; i < bytes.size(); i += 2)
    text += fmt::format("{}{:x}", i == 0 ? "" : ":", bytes[i] << 8 | bytes[i + 1]);
  return text;
}

// "/app", "10.0.0.7" or "digest:alice", as the request has it.
Json target_json(const std::string& target) {
  if (target.starts_with('/')) return {{"subtree", target}};
  boost::system::error_code error;
  const auto address = boost::asio::ip::make_address(target, error);
  return error ? Json{{"user", target}} : Json{{"client", address_name(address)}};
}

std::string rates_text(const Json& limit) {
  std::string text;
  const auto add = [&](const char* key, const char* unit) {
    const auto rate = limit.find(key);
    if (rate == limit.end() || !rate->is_number()) return;
    text += fmt::format("{}{} {}/s", text.empty() ? "" : ", ", cell_text(*rate), unit);
  };
  add("requests_per_s", "requests");
  add("bytes_per_s", "bytes");
  return text;
}

// How far it reaches: a limit is each server's own.
std::string reach_text(size_t servers) {
  return servers == 1 ? "on this server alone" : fmt::format("per server, on {} servers", servers);
}

constexpr std::array<std::pair<const char*, const char*>, 2> kLimitFlags = {
    {{"--requests", "requests_per_s"}, {"--bytes", "bytes_per_s"}}};

ExitCode add_limit(Shell& shell, const Arguments& arguments, Inquiry& inquiry) {
  Json wanted = target_json(arguments.at(1));
  for (const auto& [flag, key] : kLimitFlags) {
    const auto number = arguments.number(flag);
    if (!number) return shell.wrong_usage(number.fault().message);
    if (number->has_value()) wanted[key] = **number;
  }
  const auto for_ms = arguments.duration_ms("--for", {.min_ms = 1, .max_ms = 366 * config::kMsPerDay});
  if (!for_ms) return shell.wrong_usage(for_ms.fault().message);
  // Servers take whole seconds.
  if (*for_ms) wanted["seconds"] = (**for_ms + config::kMsPerSecond - 1) / config::kMsPerSecond;
  if (!wanted.contains("requests_per_s") && !wanted.contains("bytes_per_s"))
    return shell.wrong_usage("limit add: give the rate per second with --requests or --bytes");
  Said said;
  if (const ExitCode code = inquiry.ask("add_limit", wanted, said); code != ExitCode::ok) return code;
  const Json limit = said.front().answer.value("limit", Json::object());
  Json servers = Json::array();
  for (const auto& each : said) servers.push_back(each.server);
  shell.out().show(
      fmt::format("{}: {}, {}{}", arguments.at(1), rates_text(limit), reach_text(said.size()),
                  wanted.contains("seconds") ? fmt::format(", for {} s", cell_text(wanted["seconds"]))
                                             : ", until it is removed or the server restarts"),
      {{"limit", limit}, {"servers", servers}});
  return said.size() == inquiry.servers() ? ExitCode::ok : ExitCode::unreachable;
}

ExitCode remove_limit(Shell& shell, const Arguments& arguments, Inquiry& inquiry) {
  Said said;
  if (const ExitCode code = inquiry.ask("remove_limit", target_json(arguments.at(1)), said);
      code != ExitCode::ok)
    return code;
  const auto removed =
      std::ranges::count_if(said, [](const auto& each) { return each.answer.value("removed", false); });
  if (removed == 0)
    return shell.fail(ExitCode::refused,
                      "There is no limit for " + arguments.at(1) + "; 'limit list' shows them");
  shell.out().show(fmt::format("{} is free again", arguments.at(1)),
                   {{"removed", arguments.at(1)}, {"servers", removed}});
  return said.size() == inquiry.servers() ? ExitCode::ok : ExitCode::unreachable;
}

ExitCode list_limits(Shell& shell, Inquiry& inquiry) {
  Said said;
  if (const ExitCode code = inquiry.ask("limits", Json::object(), said); code != ExitCode::ok) return code;
  std::vector<Json> rows;
  std::vector<Json> shown;
  for (const auto& [server, answer] : said) {
    for (const Json& limit : answer.value("limits", Json::array())) {
      Json row = {{"server", server}};
      row.update(limit);
      shown.push_back({{"limit", limit.value("name", "")},
                       {"allows", rates_text(limit)},
                       {"passed", limit.value("passed", int64_t{0})},
                       {"delayed", limit.value("delayed", int64_t{0})},
                       {"waiting", limit.value("waiting", int64_t{0})},
                       {"longest_ms", limit.value("longest_wait_ms", int64_t{0})},
                       {"seconds_left", limit.value("seconds_left", Json())},
                       {"server", server}});
      rows.push_back(std::move(row));
    }
  }
  show_rows(shell, rows, shown, "There are no limits");
  return ExitCode::ok;
}

ExitCode run_limit(Shell& shell, const Arguments& arguments) {
  const std::string& task = arguments.at(0);
  const bool is_list = task == "list";
  if (!is_list && task != "add" && task != "remove")
    return shell.wrong_usage("limit: expected add, remove or list, not " + task);
  if (arguments.count() != (is_list ? 1 : 2))
    return shell.wrong_usage(is_list ? "limit list: too many arguments"
                                     : "limit " + task + ": expected a path, an address or a user");
  // With a replaced character, the limit would apply to another name.
  if (!is_list && !is_utf8(arguments.at(1)))
    return shell.wrong_usage("limit: the name is not valid UTF-8; give the client's address instead");
  Inquiry inquiry(shell);
  if (const ExitCode code = inquiry.begin(arguments, arguments.text("--at")); code != ExitCode::ok)
    return code;
  if (is_list) return list_limits(shell, inquiry);
  return task == "add" ? add_limit(shell, arguments, inquiry) : remove_limit(shell, arguments, inquiry);
}

}  // namespace

Family load_commands() {
  return {"Load",
          {{
               .name = "top",
               .parameters = "[HOST:PORT]",
               .summary = "show the subtrees, nodes, clients and users that cause the most load",
               .flags = {{"--by", "WHAT", "sort by requests (default), reads, writes, bytes, time or events"},
                         {"--day", "", "cover the last day instead of the last minute"},
                         kCountFlag,
                         {"--once", "", "print one table instead of refreshing it on a terminal"},
                         kDigestFlag},
               .examples = {"top", "top --by bytes --day"},
               .most = 1,
               .paths = 0,
               .needs_session = false,
               .run = run_top,
           },
           {
               .name = "slow",
               .parameters = "[HOST:PORT]",
               .summary = "list recent slow requests and the stage that delayed each",
               .flags = {kCountFlag, kDigestFlag},
               .examples = {"slow"},
               .most = 1,
               .paths = 0,
               .needs_session = false,
               .run = run_slow,
           },
           {
               .name = "events",
               .parameters = "[HOST:PORT]",
               .summary = "list server events: elections, expired sessions, slow disks, rejected clients",
               .flags = {kCountFlag, kDigestFlag},
               .examples = {"events -n 50"},
               .most = 1,
               .paths = 0,
               .needs_session = false,
               .run = run_events,
           },
           {
               .name = "limit",
               .parameters = "add|remove|list [PATH|ADDRESS|SCHEME:USER]",
               .summary = "add, remove or list rate limits for a subtree, a client or a user",
               .flags = {{"--requests", "NUMBER", "requests per second"},
                         {"--bytes", "NUMBER", "bytes per second"},
                         {"--for", "SECONDS", "remove the limit automatically after this time"},
                         {"--at", "HOST:PORT", "apply to this server only (default: all servers)"},
                         kDigestFlag},
               .examples = {"limit add /app --requests 100 --for 600", "limit list", "limit remove /app"},
               .least = 1,
               .most = 2,
               .paths = 0,
               .needs_session = false,
               .run = run_limit,
           }}};
}

}  // namespace paddock::client::shell
