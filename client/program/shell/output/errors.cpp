#include "client/program/shell/output/errors.h"

#include <fmt/format.h>
#include <unistd.h>

#include <cstdio>

#include "client/program/shell/exit_code.h"
#include "protocol/json/document.h"

namespace paddock::client::shell {
namespace {

Format error_format = Format::plain;

std::string_view error_class(int exit_code) {
  switch (static_cast<ExitCode>(exit_code)) {
    case ExitCode::usage:
      return "Usage";
    case ExitCode::unreachable:
      return "Unreachable";
    case ExitCode::not_permitted:
      return "NotPermitted";
    case ExitCode::conflict:
      return "Conflict";
    case ExitCode::interrupted:
      return "Interrupted";
    case ExitCode::unknown_command:
      return "UnknownCommand";
    default:
      return "Failed";
  }
}

void write_error_line(std::string_view line) {
  // Earlier results come first when both outputs go to the same place.
  std::fflush(stdout);
  // On a terminal, the current line may hold the echo of Ctrl-C or a progress display.
  const std::string_view erase = ::isatty(STDERR_FILENO) ? "\r\033[K" : "";
  const std::string text = fmt::format("{}{}\n", erase, line);
  std::fwrite(text.data(), 1, text.size(), stderr);
}

}  // namespace

Json error_json(const ErrorReport& report) {
  const bool has_cause = report.cause != ErrorCode::ok;
  Json document = {{"error", has_cause ? paddock::name_of(report.cause) : error_class(report.exit_code)},
                   {"message", report.message},
                   {"exit_code", report.exit_code}};
  if (has_cause) document["code"] = static_cast<int32_t>(report.cause);
  if (!report.path.empty()) document["path"] = report.path;
  if (report.details.is_object()) document.update(report.details);
  return document;
}

std::string_view setting_advice(ErrorCode err) {
  switch (err) {
    case ErrorCode::reconfig_disabled:
      return "set reconfigEnabled=true on every server";
    case ErrorCode::system_error:
      return "a server may have reached paddock.diskReserveMiB, paddock.maxMemoryMiB, paddock.maxWatches, "
             "paddock.maxEphemeralsPerSession or a related limit; see `paddock health`, and "
             "event=limit_reached in the servers' logs";
    case ErrorCode::throttled_op:
      return "the request has waited longer than throttled_op_wait_time";
    case ErrorCode::session_closed_require_auth:
      return "the server requires a login (enforce.auth.enabled); use --digest, --sasl, --kerberos or --jaas";
    default:
      return {};
  }
}

std::string_view program_advice(ErrorCode err) {
  switch (err) {
    case ErrorCode::no_auth:
      // To the server, a wrong digest password is just another identity.
      return "an ACL denies access; log in with --digest, --sasl, --kerberos or --cert, or check the user "
             "and password of your login. If those are right, another application may own this name, or an "
             "administrator must create the parent znode or grant you access to it";
    case ErrorCode::invalid_acl:
      return "the server rejects --acl; the scheme 'auth' requires a login";
    case ErrorCode::no_node:
      return "the chroot of the connect string does not exist";
    default:
      return setting_advice(err);
  }
}

void set_error_format(Format format) {
  error_format = format;
}

void print_error(const ErrorReport& report) {
  if (error_format == Format::json) {
    print_notice(json::write(error_json(report)));
  } else {
    const std::string message = for_standard_error(report.message);
    write_error_line(wants_colours(STDERR_FILENO) ? painted("red", message) : message);
  }
}

void print_error(int exit_code, std::string_view message) {
  print_error(ErrorReport{exit_code, std::string(message)});
}

void print_notice(std::string_view line) {
  write_error_line(for_standard_error(line));
}

}  // namespace paddock::client::shell
