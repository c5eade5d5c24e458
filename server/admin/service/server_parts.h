// The parts of a running server that the admin service, the ports of the front ends and the memory guard use.
// The host owns them all. Threads: the loop thread only.
#pragma once

#include <boost/asio/io_context.hpp>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "protocol/reports/server_report.h"
#include "server/admin/metrics.h"
#include "server/admin/service/disk_monitor.h"
#include "server/admin/service/disk_watchdog.h"
#include "server/config/settings/settings.h"
#include "server/history/history_store.h"
#include "server/net/clients/client_server.h"
#include "server/replica/replica.h"
#include "server/store/store.h"
#include "server/system/clock.h"
#include "server/zookeeper/service.h"

namespace paddock {

// The connections to the other servers.
class PeerStatus {
 public:
  virtual ~PeerStatus() = default;
  // "/10.0.0.1:41000"; empty if the link is unknown.
  virtual std::string remote(LinkId link) const = 0;

  struct PortStates {
    bool is_election_port_up = false;
    bool is_learner_port_up = false;  // the quorum or observer master port is open, or not needed now
    int64_t election_messages = 0;    // received since the start
    int64_t learner_packets = 0;      // likewise, on the links that learners have opened
  };
  virtual PortStates port_states() const = 0;
  // Adds the results of the probes of the other voters.
  virtual void describe_links(reports::PortsReport& report) const = 0;

  // Bytes of the packets and snapshots between leaders and learners since the start, without TLS.
  struct Traffic {
    int64_t sent = 0;
    int64_t received = 0;
  };
  virtual Traffic traffic() const = 0;
};

// The cost and the findings of the start.
struct StartRecord {
  int64_t load_ms = 0;      // to load the stored state
  int64_t txns_loaded = 0;  // from the log, after the checkpoint
  reports::IgnoredMembers ignored_members{};
};

struct ServerParts {
  boost::asio::io_context& io;
  const Settings& settings;  // follows SIGHUP
  replica::Replica& replica;
  zookeeper::Service& zookeeper;
  store::Store& store;
  const DiskWatchdog& disk_watchdog;
  const DiskMonitor& disks;
  net::ClientServer& clients;
  const PeerStatus* peers;         // null: standalone
  history::HistoryStore* history;  // null: no change history is kept
  StartRecord start;
  // Makes the host carry out the work that the replica has been given.
  std::function<void()> step;
  std::function<void(std::vector<admin::Metric>&)> add_front_end_metrics;
  std::function<void(reports::ServerReport&)> describe_front_ends;

  std::vector<std::string> store_directories() const {
    std::vector<std::string> directories{settings.store.data_dir};
    if (!settings.store.data_log_dir.empty()) directories.push_back(settings.store.data_log_dir);
    return directories;
  }
  // Replies to a client or to another server. A step must follow.
  void reply(const replica::AdminTicket& ticket, std::string body) const {
    if (ticket.query != 0) return replica.reply_to_server(ticket.query, body);
    zookeeper.admin_reply({ticket, ServerId{settings.server_id}, std::move(body)}, now());
  }
};

}  // namespace paddock
