#include "server/zookeeper/operators/operator_questions.h"

#include <algorithm>

#include "protocol/client/server_question.h"
#include "protocol/jute/codec.h"
#include "server/zookeeper/operators/operator_rights.h"

namespace paddock::zookeeper {

const ServerCommand* find_server_command(std::string_view name) {
  const auto* const found = std::ranges::find(kServerCommands, name, &ServerCommand::name);
  return found == kServerCommands.end() ? nullptr : found;
}

void OperatorQuestions::ask(ClientConnection& connection, const Asked& asked, std::string_view body,
                            const znode::Identities& who, Instant now) {
  const auto question = jute::decoded<client::ServerQuestion>(body);
  if (!question) return replies_.header(connection, asked, now, ErrorCode::marshalling_error);
  const bool has_rights = has_all_rights(state_, who);
  using Audience = ServerCommand::Audience;
  const ServerCommand* const command = find_server_command(question->command.view());
  const Audience audience = command != nullptr ? command->audience : Audience::operators;
  const bool is_admitted =
      audience == Audience::everybody || (audience == Audience::readers && znode::is_reader(who));
  if (!has_rights && !is_admitted) return replies_.header(connection, asked, now, ErrorCode::no_auth);
  if (has_rights) connection.is_operator = true;
  clients_.defer(connection, asked);
  questions_.push_back({{connection.id.value}, question->command.str(), question->parameters.str(), who});
}

ClientConnection* OperatorQuestions::reply(const replica::AdminReply& reply, Instant now) {
  ClientConnection* const connection = clients_.deferred(ConnectionId{reply.ticket.client});
  if (connection == nullptr) return nullptr;
  const Asked asked = clients_.pop(*connection).asked;
  replies_.header(*connection, asked, now, ErrorCode::ok, jute::encoded(client::Text(reply.body)));
  return connection;
}

}  // namespace paddock::zookeeper
