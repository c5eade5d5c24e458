#include "client/program/shell/ensemble/attendance.h"

#include <utility>

#include "protocol/client/server_question.h"
#include "protocol/jute/codec.h"

namespace paddock::client::shell {

Attendance::Attendance(Shell& shell, std::vector<HostPort> servers)
    : shell_(shell), servers_(std::move(servers)) {}

ExitCode Attendance::begin(const Arguments& arguments) {
  return begin_with(shell_.target_for(servers_), arguments);
}

ExitCode Attendance::begin_named(const Arguments& arguments) {
  const char* const advice = arguments.has(kDigestFlag.name) ? "" : "put --digest USER after the command";
  return begin_with(shell_.target_for_named(servers_, advice), arguments);
}

ExitCode Attendance::begin_with(Result<cli::Target> target, const Arguments& arguments) {
  if (!target) return shell_.wrong_usage(target.fault().message);
  target->connection.is_operator = true;
  transport_ = target->connection.transport;
  connection_ =
      std::make_unique<Connection>(ConnectString{servers_, ""}, target->connection, [](const Event&) {});
  if (const Status connected = connection_->wait_connected_or_diagnose(); !connected)
    return shell_.fail(connection_->why_unconnected(), connected.fault().message);
  return shell_.log_in(arguments, *target, *connection_);
}

Outcome<ServerMaintenance> ask_of(Connection& connection, MaintenanceTask task, int64_t value) {
  const std::string body = jute::encoded(MaintenanceRequest{static_cast<int32_t>(task), value});
  const auto reply = connection.call<std::string>([body](Client& client, Callback<std::string> done) {
    client.raw(OpCode::maintain, body, std::move(done));
  });
  if (!reply) return {reply.err, {}};
  const auto report = jute::decoded<MaintenanceReport>(reply.value);
  if (!report) return {ErrorCode::marshalling_error, {}};
  return {ErrorCode::ok,
          {static_cast<MaintenanceStage>(report->stage), report->server, report->leader, report->clients,
           report->let_go, report->cut_short, report->to_go, report->strays, report->away.items}};
}

Outcome<std::string> Attendance::inquire(std::string_view command, const std::string& parameters) {
  const std::string body = jute::encoded(ServerQuestion{command, parameters});
  const auto reply = connection_->call<std::string>(
      [body](Client& client, Callback<std::string> done) { client.raw(kAskServer, body, std::move(done)); });
  if (!reply) return reply;
  const auto text = jute::decoded<Text>(reply.value);
  return text ? Outcome<std::string>{ErrorCode::ok, text->str()}
              : Outcome<std::string>{ErrorCode::marshalling_error, {}};
}

ExitCode Attendance::refuse(ErrorCode err) {
  switch (err) {
    case ErrorCode::unimplemented:
      return shell_.fail(ExitCode::unreachable,
                         name() + " cannot do this: it is Apache ZooKeeper, or a Paddock that is too old");
    case ErrorCode::no_auth:
      return shell_.fail(ExitCode::not_permitted, name() + " requires all permissions on / for this command");
    default:
      return shell_.refuse(err, name());
  }
}

}  // namespace paddock::client::shell
