#include "server/admin/http_commands.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <charconv>

#include "server/admin/command_reports.h"
#include "server/admin/insight_reports.h"

namespace paddock::admin {
namespace {

constexpr const char* kNotRunning = "This ZooKeeper instance is not currently serving requests";
constexpr const char* kJson = "application/json";

struct Context {
  const Sources& sources;
  const std::string& version;
  const http::Request& request;
  int64_t& trace_mask;
};

struct HttpCommand {
  std::string_view name;
  std::array<std::string_view, 2> aliases;
  bool needs_server;
  Report (*ask)(const Context& context);  // null: main does it
  const char* method = "GET";
  bool needs_login = false;
  std::string (*fault_in)(const std::string& body) = nullptr;  // gives none for a body that is well
};

Report nothing() {
  return [] { return Json::object(); };
}

Report tell_trace_mask(int64_t mask) {
  return [mask] { return Json{{"tracemask", mask}}; };
}

Report set_trace_mask(const Context& context) {
  static constexpr const char* kWanted = "setTraceMask requires long traceMask argument";
  const auto given = context.request.target.parameter("traceMask");
  if (!given) return [] { return Json{{"error", kWanted}}; };
  int64_t mask = 0;
  const char* const end = given->data() + given->size();
  const auto read = std::from_chars(given->data(), end, mask);
  if (read.ec != std::errc() || read.ptr != end)
    return [given = *given] { return Json{{"error", fmt::format("{}, got {}", kWanted, given)}}; };
  context.trace_mask = mask;
  return tell_trace_mask(mask);
}

// Empty: it asks for a percentage.
std::string fault_in_shedding(const std::string& body) {
  if (body.empty()) return "Request body is required";
  const Json asked = Json::parse(body, nullptr, false);
  if (!asked.is_object()) return "Invalid JSON or failed to read request body: it is no object";
  const auto given = asked.find("percentage");
  if (given == asked.end()) return "Missing required field: percentage";
  const int64_t percentage = given->is_number_integer() ? given->get<int64_t>() : -1;
  return percentage < 0 || percentage > 100 ? "Percentage must be between 0 and 100" : "";
}

Report shed_connections(const Context& context) {
  const int64_t percentage = Json::parse(context.request.body).at("percentage").get<int64_t>();
  return [shed = context.sources.shed_connections(percentage), percentage] {
    return Json{{"connections_shed", shed}, {"percentage_requested", percentage}};
  };
}

Report report_change(const Context& context, decltype(add_limit)& change) {
  return change(context.sources, context.request.body, context.request.address);
}

// By name, which is the order of the index.
constexpr auto kCommands = std::to_array<HttpCommand>({
    {"add_limit",
     {},
     false,
     [](const Context& context) { return report_change(context, add_limit); },
     "POST",
     true,
     fault_in_new_limit},
    {"configuration",
     {"conf", "config"},
     true,
     [](const Context& context) { return report_configuration(context.sources); }},
    {"connection_stat_reset",
     {"crst"},
     true,
     [](const Context& context) { return context.sources.reset_connection_stats(), nothing(); }},
    {"connections",
     {"cons"},
     true,
     [](const Context& context) { return report_connections(context.sources); }},
    {"dirs", {}, true, [](const Context& context) { return report_directories(context.sources); }},
    {"dump", {}, true, [](const Context& context) { return report_dump(context.sources); }},
    {"environment",
     {"env", "envi"},
     false,
     [](const Context& context) { return report_environment(context.sources, context.version); }},
    {"events",
     {},
     false,
     [](const Context& context) { return report_events(context.sources, context.request.target); }},
    {"get_trace_mask",
     {"gtmk"},
     false,
     [](const Context& context) { return tell_trace_mask(context.trace_mask); }},
    {"hash", {}, true, [](const Context& context) { return report_digests(context.sources); }},
    {"initial_configuration",
     {"icfg"},
     true,
     [](const Context& context) { return report_initial_configuration(context.sources); }},
    {"is_read_only",
     {"isro"},
     true,
     [](const Context& context) -> Report {
       return [read_only = context.sources.server().read_only] { return Json{{"read_only", read_only}}; };
     }},
    {"last_snapshot",
     {"lsnp"},
     true,
     [](const Context& context) { return report_last_snapshot(context.sources); }},
    {"leader", {"lead"}, true, [](const Context& context) { return report_leader(context.sources); }},
    {"limits", {}, false, [](const Context& context) { return report_limits(context.sources); }},
    {"monitor",
     {"mntr"},
     true,
     [](const Context& context) { return report_monitor(context.sources, context.version); }},
    {"observer_connection_stat_reset", {"orst"}, true, [](const Context&) { return nothing(); }},
    {"observers", {"obsr"}, true, [](const Context& context) { return report_observers(context.sources); }},
    {"remove_limit",
     {},
     false,
     [](const Context& context) { return report_change(context, remove_limit); },
     "POST",
     true,
     fault_in_old_limit},
    {"restore", {"rest"}, true, nullptr, "POST", true},
    {"ruok", {}, true, [](const Context&) { return nothing(); }},
    {"server_stats",
     {"srvr"},
     true,
     [](const Context& context) { return report_server(context.sources, context.version); }},
    {"set_trace_mask", {"stmk"}, false, set_trace_mask},
    {"shed_connections", {"shed"}, true, shed_connections, "POST", true, fault_in_shedding},
    {"slow_requests",
     {},
     false,
     [](const Context& context) { return report_slow_requests(context.sources, context.request.target); }},
    {"snapshot", {"snap"}, true, nullptr, "GET", true},
    {"stat_reset",
     {"srst"},
     true,
     [](const Context& context) { return context.sources.reset_server_stats(), nothing(); }},
    {"stats",
     {"stat"},
     true,
     [](const Context& context) { return report_stats(context.sources, context.version); }},
    {"system_properties",
     {"sysp"},
     false,
     [](const Context& context) { return report_properties(context.sources); }},
    {"top",
     {},
     false,
     [](const Context& context) { return report_top(context.sources, context.request.target); }},
    {"voting_view", {}, true, [](const Context& context) { return report_voting_view(context.sources); }},
    {"watch_summary",
     {"wchs"},
     true,
     [](const Context& context) { return report_watch_summary(context.sources); }},
    {"watches", {"wchc"}, true, [](const Context& context) { return report_watches(context.sources); }},
    {"watches_by_path",
     {"wchp"},
     true,
     [](const Context& context) { return report_watches_by_path(context.sources); }},
    {"zabstate", {}, false, [](const Context& context) { return report_zab_state(context.sources); }},
});

const HttpCommand* find_command(std::string_view name) {
  const auto found = std::find_if(kCommands.begin(), kCommands.end(), [&](const HttpCommand& command) {
    const auto& aliases = command.aliases;
    return command.name == name ||
           (!name.empty() && std::find(aliases.begin(), aliases.end(), name) != aliases.end());
  });
  return found == kCommands.end() ? nullptr : &*found;
}

http::Response command_answer(Json object, std::string_view name) {
  const bool has_error = object.contains("error");
  append(object, "command", name);
  if (!has_error) append(object, "error", nullptr);
  return {200, kJson, json_text(object)};
}

http::AnswerMaker failed(std::string_view name, std::string error, int status = 200) {
  return [name = std::string(name), error = std::move(error), status] {
    return http::Response{status, kJson, json_text(Json{{"command", name}, {"error", error}})};
  };
}

http::Response command_index(const std::string& url) {
  std::string text;
  for (const HttpCommand& command : kCommands)
    text += fmt::format("<a href=\"{0}/{1}\">{1}</a>\n<br/>\n", url, command.name);
  return {200, "", std::move(text)};
}

}  // namespace

http::Response command_answer(const std::string& name, int status) {
  http::Response answer = command_answer(Json::object(), name);
  answer.status = status;
  return answer;
}

http::AnswerMaker command_answer(const std::string& name, const Report& report) {
  return [name, report] { return command_answer(report(), name); };
}

http::Response command_fault(const std::string& name, const std::string& reason, int status) {
  return failed(name, reason, status)();
}

http::Response restore_answer(Zxid last) {
  return command_answer(Json{{"last_zxid", last.value}}, "restore");
}

HttpCommands::HttpCommands(std::string url, std::string version, Sources sources, int64_t& trace_mask)
    : url_(std::move(url)),
      version_(std::move(version)),
      sources_(std::move(sources)),
      trace_mask_(trace_mask) {}

std::string_view HttpCommands::name_in(const http::Request& request) const {
  const std::string_view path = request.target.path;
  return path.starts_with(url_ + "/") ? path.substr(url_.size() + 1) : std::string_view();
}

http::AnswerMaker HttpCommands::take(const http::Request& request) {
  const std::string_view path = request.target.path;
  if (path == url_ || path == url_ + "/") return [url = url_] { return command_index(url); };
  const std::string_view name = name_in(request);
  return name.empty() ? nullptr : run(std::string(name), request);
}

// Only a restore ends the wait for one.
bool HttpCommands::is_running(std::string_view name) const {
  const replica::ServerStatus status = sources_.server();
  return status.serving || (status.restoring && name == "restore");
}

http::AnswerMaker HttpCommands::refusal(std::string_view name, const http::Request& request) const {
  const HttpCommand* const command = find_command(name);
  if (command == nullptr) return failed(name, fmt::format("Unknown command: {}", name));
  const std::string_view method = request.method == "HEAD" ? "GET" : std::string_view(request.method);
  if (method != command->method)
    return failed(command->name, fmt::format("This command is asked for by {}", command->method), 405);
  if (command->needs_server && !is_running(command->name)) return failed(name, kNotRunning);
  if (!command->needs_login) return nullptr;
  if (request.authorization.empty())
    return failed(command->name, "Auth info is missing for the command", 401);
  const Sources::Access access = sources_.access(request.authorization, request.address);
  if (access == Sources::Access::unproved) return failed(command->name, "Not authenticated", 401);
  if (access == Sources::Access::refused) return failed(command->name, "Not authorized", 403);
  const std::string fault = command->fault_in == nullptr ? "" : command->fault_in(request.body);
  return fault.empty() ? nullptr : failed(command->name, fault, 400);
}

http::AnswerMaker HttpCommands::run(const std::string& name, const http::Request& request) {
  if (auto refused = refusal(name, request)) return refused;
  const HttpCommand* const command = find_command(name);
  return command_answer(std::string(command->name), command->ask({sources_, version_, request, trace_mask_}));
}

bool HttpCommands::asks_for_watches(const http::Request& request) const {
  const HttpCommand* const command = find_command(name_in(request));
  return command != nullptr && (command->name == "watches" || command->name == "watches_by_path");
}

bool HttpCommands::asks_for_snapshot(const http::Request& request) const {
  const HttpCommand* const command = find_command(name_in(request));
  return command != nullptr && command->name == "snapshot";
}

bool HttpCommands::asks_for_all_servers(const http::Request& request) const {
  const HttpCommand* const command = find_command(name_in(request));
  return command != nullptr && command->name == "top" && asks_all_servers(request.target);
}

bool HttpCommands::asks_for_restore(const http::Request& request) const {
  const HttpCommand* const command = find_command(name_in(request));
  return command != nullptr && command->name == "restore";
}

http::AnswerMaker HttpCommands::refuse(const http::Request& request) const {
  return refusal(name_in(request), request);
}

}  // namespace paddock::admin
