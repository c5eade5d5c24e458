// Explains why the shell got no session. A server without a quorum, a port of another protocol and TLS on
// only one side all look like a closed connection, so the servers are asked once more, in other ways.
//
// The probes send `srvr` and an HTTP request, with and without TLS. They never carry a login.
// Threads: the functions block the caller, for at most the connect timeout and at most two seconds.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "client/connect_string.h"
#include "client/program/shell/connection.h"

namespace paddock::client::shell {

struct DiagnosisRequest {
  HostPort server;
  ConnectionOptions options;
};

struct Diagnosis {
  std::string text;             // the cause and the remedy; empty: the probes show no cause
  bool replaces_error = false;  // the client's own error would mislead
  bool is_mistake = false;      // the port or the TLS settings are wrong, so waiting does not help
};

// Probes all servers at once, and returns one result for each.
std::vector<Diagnosis> diagnose(const std::vector<DiagnosisRequest>& requests);

// Prints the cause and the remedy for each server whose probes show one, on standard error. Returns the
// number of those servers.
size_t print_diagnoses(const std::vector<HostPort>& servers, const ConnectionOptions& options);

// Returns the text that follows "cannot connect to ...": the client's last error unless a diagnosis of the
// same server replaces it, and then one line for each diagnosis. `servers` is a connect string.
std::string connection_failure_details(std::string_view servers, const ConnectionOptions& options,
                                       std::string_view last_error);

}  // namespace paddock::client::shell
