#include "client/program/shell/ensemble/inquiry.h"

#include <utility>

#include "client/program/shell/ensemble/ensemble.h"
#include "protocol/json/document.h"

namespace paddock::client::shell {

ExitCode Inquiry::begin(const Arguments& arguments, const std::string& server) {
  std::vector<HostPort> addresses;
  if (server.empty()) {
    if (const ExitCode code = shell_.ensure_session(); code != ExitCode::ok) return code;
    const ServerList list = locate_servers(shell_);
    addresses = list.addresses;
    wanted_servers_ = addresses.size() + list.unlocated.size();
  } else {
    const auto parsed = parse_connect_string(server);
    if (!parsed) return shell_.wrong_usage(parsed.fault().message);
    if (parsed->hosts.size() != 1 || !parsed->chroot.empty())
      return shell_.wrong_usage("expected one server as HOST:PORT, not " + server);
    addresses = parsed->hosts;
  }
  ExitCode worst = ExitCode::ok;
  for (const HostPort& address : addresses) {
    auto attendance = std::make_unique<Attendance>(shell_, address);
    const ExitCode code = server.empty() ? attendance->begin(arguments) : attendance->begin_named(arguments);
    if (code == ExitCode::ok) {
      servers_.push_back(std::move(attendance));
    } else {
      worst = code;
    }
  }
  return servers_.empty() ? worst : ExitCode::ok;
}

ExitCode Inquiry::begin_at_any(const Arguments& arguments) {
  auto attendance =
      std::make_unique<Attendance>(shell_, parse_connect_string(shell_.options().servers).value().hosts);
  const ExitCode code = attendance->begin(arguments);
  if (code == ExitCode::ok) servers_.push_back(std::move(attendance));
  return code;
}

ExitCode Inquiry::ask(std::string_view command, const Json& parameters, std::vector<Said>& said) {
  said.clear();
  ErrorCode err = ErrorCode::connection_loss;
  const Attendance* silent = nullptr;
  for (const auto& server : servers_) {
    const Outcome<std::string> reply = server->inquire(command, json::write(parameters));
    if (!reply && reply.err != ErrorCode::connection_loss) return server->refuse(reply.err);
    if (!reply) {
      silent = server.get();
      err = reply.err;
      continue;
    }
    Result<Json> parsed = json::read_object("its response", reply.value, json::kResponse);
    if (!parsed) return shell_.fail(ExitCode::refused, server->name() + ": " + parsed.fault().message);
    Json& answer = *parsed;
    if (const auto error = answer.find("error"); error != answer.end() && error->is_string())
      return shell_.fail(ExitCode::refused, server->name() + ": " + cell_text(*error));
    said.push_back({server->name(), std::move(answer)});
  }
  if (!said.empty()) return ExitCode::ok;
  return shell_.refuse(err, silent == nullptr ? std::string() : silent->name());
}

}  // namespace paddock::client::shell
