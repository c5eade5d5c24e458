// OperatorQuestions passes the questions of operators' tools (protocol/client/server_question.h) to the admin
// service, and returns its replies.
//
// Owner: Service. Threads: the loop thread.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>
#include <utility>
#include <vector>

#include "server/zookeeper/connections/reply_writer.h"

namespace paddock::zookeeper {

struct ServerCommand {
  // Who may use it. Each includes the later ones. An operator has all permissions on "/".
  enum class Audience : uint8_t { everybody, readers, operators };
  std::string_view name;
  Audience audience = Audience::operators;
};

// The admin service executes only these.
inline constexpr auto kServerCommands = std::to_array<ServerCommand>({
    {"status", ServerCommand::Audience::everybody},  // `srvr` tells everybody the same
    {"events", ServerCommand::Audience::readers},
    {"limits", ServerCommand::Audience::readers},
    {"scrub_status", ServerCommand::Audience::readers},
    {"sessions", ServerCommand::Audience::readers},
    {"slow_requests", ServerCommand::Audience::readers},
    {"top", ServerCommand::Audience::readers},
    {"add_limit"},
    {"etcd_import"},
    {"etcd_undo"},
    {"remove_limit"},
    {"scrub"},
});
// Null if it is unknown.
const ServerCommand* find_server_command(std::string_view name);

class OperatorQuestions {
 public:
  // All must outlive it.
  OperatorQuestions(const znode::State& state, ClientTable& clients, ReplyWriter& replies)
      : state_(state), clients_(clients), replies_(replies) {}

  // Requires: no earlier request of the connection waits. A client without the rights is refused at once.
  void ask(ClientConnection& connection, const Asked& asked, std::string_view body,
           const znode::Identities& who, Instant now);
  // Returns the connection, whose next requests may now be served, or null if it is gone.
  ClientConnection* reply(const replica::AdminReply& reply, Instant now);

  std::vector<replica::AdminRequest> take() { return std::exchange(questions_, {}); }

 private:
  const znode::State& state_;
  ClientTable& clients_;
  ReplyWriter& replies_;
  std::vector<replica::AdminRequest> questions_;
};

}  // namespace paddock::zookeeper
