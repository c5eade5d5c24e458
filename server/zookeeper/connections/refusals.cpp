#include "server/zookeeper/connections/refusals.h"

#include <string>
#include <utility>
#include <vector>

#include "protocol/client/keeper.h"
#include "protocol/client/multi.h"
#include "server/zookeeper/connections/request_summary.h"

namespace paddock::zookeeper {
namespace {

// The results of a multi whose first operation that adds data has failed. Empty: the multi is malformed.
std::string failed_multi_results(std::string_view multi, ErrorCode refusal) {
  std::vector<client::MultiResult> results;
  bool has_failed = false;
  client::keeper::Operations operations(client::keeper::Operations::Of::multi, multi);
  while (const auto operation = operations.next()) {
    const bool adds_data = grows(operation->type, operation->record);
    const ErrorCode err = has_failed ? ErrorCode::runtime_inconsistency : adds_data ? refusal : ErrorCode::ok;
    has_failed |= adds_data;
    results.push_back({client::OpCode::error, client::ErrorResponse{static_cast<int32_t>(err)}});
  }
  std::string body;
  jute::Writer writer(body);
  if (has_failed && operations.is_complete()) client::encode_multi_results(writer, results);
  return body;
}

}  // namespace

void Refusals::refuse(ExceededLimit exceeded, ClientConnection& connection, const Asked& asked,
                      std::string_view body, Instant now) {
  using client::OpCode;
  report(exceeded, connection.address());
  const bool is_keeper = connection.dialect == Dialect::keeper;
  const znode::LimitRule& rule = znode::rule_of(exceeded.limit);
  ErrorCode code = is_keeper ? rule.keeper_code : rule.code;
  // A connect response has no error code, and libraries ignore that of a setWatches.
  if (code == ErrorCode::connection_loss || asked.type == OpCode::create_session ||
      restores_watches(asked.type))
    return clients_.close(connection);
  const client::OpKind kind = client::kind_of(asked.type);
  if (kind == client::OpKind::connection)
    return replies_.refuse(connection, asked.xid, ErrorCode::auth_failed);
  // An error in the header of a multi makes the C client abort.
  std::string results = asked.type == OpCode::multi && !is_keeper ? failed_multi_results(body, code) : "";
  if (!results.empty()) code = ErrorCode::ok;
  if (kind != client::OpKind::write || connection.waiting().empty())
    return replies_.header(connection, asked, now, code, results);
  clients_.push(connection, {WaitingRequest::Kind::refused, asked, std::move(results), {}, code});
}

void Refusals::report(ExceededLimit exceeded, std::string_view address) {
  ++counts_.at(static_cast<size_t>(exceeded.limit));
  const znode::LimitRule& rule = znode::rule_of(exceeded.limit);
  remarks_.add(LimitReached{rule.key, exceeded.value, std::string(address), rule.advice});
}

// A transaction does not name its limit, but only those on ephemeral nodes put this code into one.
ErrorCode keeper_error_of_transaction(ErrorCode err) {
  const znode::LimitRule& rule = znode::rule_of(OwnLimit::ephemerals);
  return err == rule.code ? rule.keeper_code : client::keeper::known_error(err);
}

}  // namespace paddock::zookeeper
