// AddressChanges: applies the addresses that a reload has given to other members. A change waits while the
// member answers at its old address, because two machines would otherwise share its vote.
//
// A change that has once waited also needs the new address to accept a connection. It may be days old when
// the old address falls silent, and a network outage must not replace working addresses by wrong ones.
//
// The check is a TCP connection without data, so it also works for Apache ZooKeeper, and counts a frozen
// process as running.
//
// Owner: Peers. Threads: the loop thread. `apply` is called only from the loop's own events.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "protocol/reports/port_report.h"
#include "server/config/settings/settings.h"
#include "server/zab/status.h"

namespace paddock {

class AddressChanges {
 public:
  using Apply = std::function<void(const zab::Member&)>;

  AddressChanges(boost::asio::io_context& io, const PeerSettings& settings, zab::EngineStatus engine,
                 Apply apply);

  // Replaces the changes that wait. Requires: `members` is a result of movable_members().
  void request(const std::vector<zab::Member>& members);
  // Adds the changes that have been deferred.
  void describe(reports::PortsReport& report) const;

 private:
  struct Change;

  std::vector<net::PeerAddress> open_ports(const zab::Member& member) const;
  void check_after(const std::shared_ptr<Change>& change, int64_t delay_ms);
  void check(const std::shared_ptr<Change>& change);
  void check_new_address(const std::shared_ptr<Change>& change, bool is_old_refused);
  void defer(const std::shared_ptr<Change>& change);
  void complete(const std::shared_ptr<Change>& change);

  boost::asio::io_context& io_;
  const int64_t connect_timeout_ms_;
  const bool shares_port_;
  const zab::EngineStatus engine_;
  const Apply apply_;
  std::map<ServerId, std::shared_ptr<Change>> changes_;  // pending operations hold weak pointers
};

}  // namespace paddock
