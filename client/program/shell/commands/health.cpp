// The command `health`: renders the findings of the health model as one row for each server.
#include "protocol/reports/health.h"
#include "client/program/shell/connection_diagnosis.h"

#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cmath>

#include "client/program/shell/commands/pattern.h"
#include "client/program/shell/commands/scrubbing.h"
#include "client/program/shell/ensemble/replica_inspection.h"
#include "client/program/shell/ensemble/session_users.h"
#include "client/program/shell/ensemble/survey.h"
#include "client/program/shell/output/json_forms.h"
#include "client/program/shell/shell.h"
#include "protocol/reports/links.h"
#include "protocol/reports/setting_findings.h"
#include "protocol/reports/voters.h"

namespace paddock::client::shell {
namespace {

using reports::Finding;
using reports::ServerReport;
using reports::Severity;

double tenths(double number) {
  return std::round(number * 10) / 10;
}

// A critical finding about the ensemble concerns every server that still has a role. So does one that the
// rows would not show otherwise.
std::vector<Finding> findings_about(size_t index, const ServerReport& report,
                                    const std::vector<Finding>& all) {
  std::vector<Finding> about;
  for (const Finding& finding : all) {
    const bool needs_note =
        finding.severity == Severity::critical || finding.what == reports::Condition::unexamined;
    const bool is_shared = !finding.where && needs_note && report.is_serving();
    if (finding.where == index || is_shared) about.push_back(finding);
  }
  return about;
}

// Every row has every key, so the columns keep their order whichever server is down.
Json row_of(const ServerReport& report, const std::vector<Finding>& findings) {
  const bool has_numbers = report.source == ServerReport::Source::server && !report.version.empty();
  const auto known = [has_numbers](const Json& value) { return has_numbers ? value : Json(); };
  Json notes = Json::array();
  for (const Finding& finding : findings) notes.push_back(finding.note);
  return {{"server", report.server},
          {"mode", report.mode.empty() ? Json() : Json(report.mode)},
          {"zxid", known(hex_text(report.zxid))},
          {"nodes", known(report.nodes)},
          {"conns", known(report.connections)},
          {"waiting", known(report.outstanding)},
          {"avg_ms", known(tenths(report.average_latency_ms))},
          {"answer_ms", report.response_ms > 0 ? known(tenths(report.response_ms)) : Json()},
          {"version", known(report.version)},
          {"notes", std::move(notes)}};
}

Json links_from(size_t index, const Survey& survey) {
  Json list = Json::array();
  const auto membership = reports::membership_in_force(survey.reports, survey.membership);
  if (!membership) return list;
  for (const reports::Link& link : reports::voter_links(survey.reports, *membership)) {
    if (link.reporter != index) continue;
    Json entry = {{"to", link.to.value}, {"state", name_of(link.state)}};
    if (link.state == reports::Link::State::broken)
      entry.update({{"port", link.port}, {"address", link.address}, {"cause", link.cause}});
    list.push_back(std::move(entry));
  }
  return list;
}

Json document_of(size_t index, const Survey& survey, const std::vector<Finding>& all,
                 const std::optional<reports::FaultTolerance>& tolerance) {
  const ServerReport& report = survey.reports[index];
  Json row = row_of(report, findings_about(index, report, all));
  row["id"] = report.id ? Json(*report.id) : Json();
  row["history"] = report.history
                       ? Json{{"reach_ms", report.history->reach_ms}, {"limit", report.history->limit}}
                       : Json();
  row["scrub_age_ms"] = report.scrub && report.scrub->age_ms ? Json(*report.scrub->age_ms) : Json();
  row["storage_repairs"] = report.scrub ? Json(report.scrub->repairs) : Json();
  if (report.leader_priority) row["leader_priority"] = *report.leader_priority;
  row["tolerated_failures"] = tolerance ? Json(tolerance->failures) : Json();
  row["links"] = links_from(index, survey);
  row["not_checked"] = reports::unchecked_settings(report, survey.reports).parts;
  row["findings"] = Json::array();
  for (const Finding& finding : all) {
    if (finding.where && finding.where != index) continue;
    row["findings"].push_back({{"what", name_of(finding.what)},
                               {"where", finding.where ? "server" : "ensemble"},
                               {"severity", name_of(finding.severity)},
                               {"text", finding.text},
                               {"remedy", finding.remedy}});
  }
  return row;
}

void show_table(Shell& shell, const std::vector<ServerReport>& all, const std::vector<Finding>& findings) {
  std::vector<Json> rows;
  std::vector<bool> is_red = {false};  // the heading
  for (size_t i = 0; i < all.size(); ++i) {
    const std::vector<Finding> about = findings_about(i, all[i], findings);
    rows.push_back(row_of(all[i], about));
    is_red.push_back(reports::worst_of(about) > Severity::info);
  }
  const std::string table = table_text(rows);
  size_t line = 0;
  for (const std::string_view text : lines_of(table))
    shell.out().raw(std::string(text) + '\n', {is_red.at(line++) ? "red" : ""});
}

// The server of the connected client whose certificate expires first; null if no client has one.
const ServerReport* server_of_first_expiry(const std::vector<ServerReport>& all) {
  const ServerReport* first = nullptr;
  for (const ServerReport& report : all) {
    const auto& client = report.client_certificate;
    if (client && (first == nullptr || client->seconds_left < first->client_certificate->seconds_left))
      first = &report;
  }
  return first;
}

bool expires_soon(const ServerReport& report) {
  return report.client_certificate &&
         report.client_certificate->seconds_left < reports::kCertificateWarningSeconds;
}

// Nothing if the shell cannot open a session there.
std::optional<HostPort> session_address_of(const ServerReport& report) {
  const auto address = parse_connect_string(report.server);
  if (!address || !report.is_serving() || !report.port_error.empty()) return std::nullopt;
  if (report.id && report.server == reports::name_without_address(*report.id)) return std::nullopt;
  return address->hosts.front();
}

void name_largest_watchers(const Shell& shell, std::vector<ServerReport>& all) {
  for (ServerReport& report : all) {
    if (!report.watches) continue;
    if (const auto address = session_address_of(report))
      report.watches->largest_address = fetch_largest_watcher(shell, *address);
  }
}

// A report names no client. Asking for the name takes a session, so it is done only for those that are shown.
void name_expiring_clients(const Shell& shell, bool is_verbose, std::vector<ServerReport>& all) {
  const ServerReport* const first = is_verbose ? server_of_first_expiry(all) : nullptr;
  for (ServerReport& report : all) {
    if (&report != first && !expires_soon(report)) continue;
    const auto address = session_address_of(report);
    if (!address) continue;
    const auto certificate = fetch_first_to_expire(shell, *address);
    if (!certificate) continue;
    const auto now = std::chrono::system_clock::to_time_t(std::chrono::system_clock::now());
    report.client_certificate = {certificate->expires_ms / 1000 - now, certificate->subject};
  }
}

// What --verbose shows although it is no finding.
void explain_clients_and_settings(Shell& shell, const std::vector<ServerReport>& all) {
  if (const ServerReport* const first = server_of_first_expiry(all);
      first != nullptr && !expires_soon(*first)) {
    shell.complain(cell_text(fmt::format("{}: {}, the first among the connected clients", first->server,
                                         reports::expiry_text(*first->client_certificate))));
  }
  for (const ServerReport& report : all) {
    const std::string text = reports::unchecked_settings(report, all).text;
    if (!text.empty()) shell.complain(fmt::format("{}: {}", report.server, text));
  }
}

// On standard error, so that standard output stays one row for each server.
void explain(Shell& shell, const std::vector<ServerReport>& all, const std::vector<Finding>& findings,
             const std::optional<reports::FaultTolerance>& tolerance, bool is_verbose) {
  for (const Finding& finding : reports::without_repetitions(findings)) {
    if (finding.severity == Severity::info && !is_verbose) continue;
    shell.complain(
        cell_text(fmt::format("{}: {} {}", name_of(finding.severity), finding.text, finding.remedy)));
  }
  if (tolerance) shell.complain(reports::tolerance_text(*tolerance));
  for (const ServerReport& report : all) {
    if (is_verbose && report.scrub && report.scrub->age_ms) {
      shell.complain(fmt::format("{}: the last complete scrub ended {} ago", report.server,
                                 reports::duration_text(*report.scrub->age_ms)));
    }
    if (!is_verbose || !report.history) continue;
    shell.complain(fmt::format("{}: the change history reaches back {}", report.server,
                               reports::duration_text(report.history->reach_ms)));
  }
  if (is_verbose) explain_clients_and_settings(shell, all);
}

// A wrong port or TLS setting looks like an ensemble that is down.
void diagnose_silence(Shell& shell, const std::vector<HostPort>& given,
                      const std::vector<ServerReport>& all) {
  if (std::ranges::any_of(all, &ServerReport::responded)) return;
  print_diagnoses(given, shell.options().connection);
}

ExitCode health(Shell& shell, const Arguments& arguments) {
  const auto given = parse_connect_string(shell.options().servers);
  if (!given) return shell.wrong_usage(given.fault().message);
  const auto admin_port = arguments.number("--admin-port");
  if (!admin_port) return shell.wrong_usage(admin_port.fault().message);
  if (*admin_port && (**admin_port < 1 || **admin_port > UINT16_MAX))
    return shell.wrong_usage("--admin-port needs a port from 1 to 65535");

  const ConnectionOptions& options = shell.options().connection;
  Survey survey = survey_ensemble(given->hosts, shell.options());
  const bool is_verbose = arguments.has("--verbose");
  if (is_verbose || shell.out().format() == Format::json)
    name_expiring_clients(shell, is_verbose, survey.reports);
  name_largest_watchers(shell, survey.reports);
  std::vector<Finding> findings = reports::check_ensemble(survey.reports, survey.membership);
  const auto replicas =
      inspect_replicas(survey.reports, given->hosts, options, static_cast<uint16_t>(admin_port->value_or(0)));
  for (Finding& finding : reports::compare_replicas(survey.reports, replicas))
    findings.push_back(std::move(finding));
  std::ranges::stable_sort(findings, std::ranges::greater(), &Finding::severity);
  const auto tolerance = reports::fault_tolerance(survey.reports, survey.membership);
  diagnose_silence(shell, given->hosts, survey.reports);
  if (shell.out().format() == Format::json) {
    for (size_t i = 0; i < survey.reports.size(); ++i)
      shell.out().row("", document_of(i, survey, findings, tolerance));
  } else {
    show_table(shell, survey.reports, findings);
    if (is_verbose || ::isatty(STDOUT_FILENO) == 1)
      explain(shell, survey.reports, findings, tolerance, is_verbose);
  }
  return reports::worst_of(findings) == Severity::info ? ExitCode::ok : ExitCode::refused;
}

}  // namespace

Family health_commands() {
  return {
      "Health",
      {{
           .name = "health",
           .summary = "check every server of the ensemble, and exit with 1 if there is a warning or worse",
           .flags = {{"--verbose", "",
                      "print the remedies even without a terminal, and the reach of the change history"},
                     {"--admin-port", "PORT",
                      "compare the data of Apache ZooKeeper servers through their AdminServer on this port"}},
           .examples = {"health", "health --verbose"},
           .paths = 0,
           .needs_session = false,
           .run = health,
       },
       scrub_command()}};
}

}  // namespace paddock::client::shell
