// The console's Health view as JSON, and its chart of the last hour. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "protocol/reports/server_report.h"
#include "server/console/time_series.h"

namespace paddock::console {

// The facts that do not change while a server runs.
struct Setup {
  int32_t client_port = -1;         // -1: there is none
  int32_t secure_client_port = -1;  // likewise
  std::string commands;             // admin.commandURL
  bool has_tree = false;            // paddock.console.tree
  std::string host;                 // the name of this machine
  std::string services = {};        // paddock.discovery.basePath
  std::string dns_domain = {};      // paddock.discovery.domain; empty without a DNS port
  bool has_etcd = false;            // there is an etcd port
};
std::string setup_text(const Setup& setup);

// The ensemble as one server sees it at one moment.
struct StatusSnapshot {
  int64_t at_ms = 0;                           // wall clock
  int64_t self = 0;                            // the id of this server
  std::string cluster;                         // the name of the ensemble; empty: it has none
  std::vector<reports::ServerReport> servers;  // all members, by id
  std::optional<zab::Membership> membership;   // nothing: standalone
  Moment latest;                               // of this server
  Moment last;                                 // TimeSeries::moments().back(), if there is one
};

// Each returns one line. Bytes that are not UTF-8 become U+FFFD.
std::string status_text(const StatusSnapshot& snapshot);
std::string hour_text(const TimeSeries& hour);

// One server-sent event. `data`: one line.
std::string event_text(const char* event, const std::string& data);

}  // namespace paddock::console
