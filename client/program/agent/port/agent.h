// The process `paddock agent`: Consul's HTTP API on one port, served through two ZooKeeper sessions.
//
//   HTTP --parse_request()--> Registrar       services and checks of this host
//                             CatalogService  catalog and health
//                             StoreService    keys, sessions and locks (the rules are in
//                             client/program/agent/store.h)
//
// The presence session owns the node and its instances, and nothing else. Its short timeout is how long a
// dead host stays passing. The main session does the rest, and its long timeout lets locks outlast an outage.
// Each has a Connection, which moves it off a server that hangs.
//
// Threads: everything runs on the thread of the HTTP server.
//
// Without a server, requests for keys and sessions wait for up to 7 seconds, which covers an election, and at
// most for a quarter of the session timeout. Then they fail with status 500, blocking queries included. The
// client gives up a silent server after two thirds of that timeout at the latest (connection.h), so a holder
// of a lock hears of the outage before the ZooKeeper session can expire.
#pragma once

#include <cstdint>
#include <string>

#include "client/client.h"
#include "client/program/agent/port/registrar.h"
#include "client/program/shell/exit_code.h"

namespace paddock::agent {

struct AgentOptions {
  std::string address = "127.0.0.1";
  uint16_t port = 8500;
  bool allows_remote = false;
  NodeInfo node;
  Layout layout;
  RegistrarOptions registrar;
  client::ConnectString servers;
  client::ClientOptions client;
};

// Runs until SIGINT, SIGTERM or a request to leave, or until a server rejects the login. Prints its errors.
client::shell::ExitCode run_agent(const AgentOptions& options, const DataDirectory& directory);

}  // namespace paddock::agent
