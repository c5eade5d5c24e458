// `paddock service list`, `show` and `watch`. They read Curator's znodes through the client port, so they
// work with any ZooKeeper-compatible server. A znode that is not an instance is skipped with a warning.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "client/client.h"
#include "client/program/shell/connection.h"
#include "client/program/shell/exit_code.h"
#include "client/program/shell/output/output.h"

namespace paddock::client::shell {

struct ServiceQuery {
  std::string servers;           // for messages
  ConnectionOptions connection;  // for the connect timeout, and the diagnosis of a failed connection
  std::string base;
  std::optional<std::string> name;  // required by show_service()
  Format format = Format::plain;
};

ExitCode list_services(const ConnectString& servers, const ClientOptions& client, const ServiceQuery& query);
ExitCode show_service(const ConnectString& servers, const ClientOptions& client, const ServiceQuery& query);
// Runs until SIGINT or SIGTERM, or until nobody reads the output.
ExitCode watch_services(const ConnectString& servers, const ClientOptions& client, const ServiceQuery& query);

}  // namespace paddock::client::shell
