// EtcdMetrics: the page /metrics of the etcd port, with the names that etcd gives to the same quantities.
// docs/metrics.md lists the series. A series whose value this server does not know is left out.
//
// Owner: EtcdPort. Threads: the loop thread, which only copies the figures. Another thread formats the page.
//
// Invariants
// 1. A scrape needs neither a quorum nor a loaded keyspace.
// 2. At most one page is being formatted. Scrapes that arrive meanwhile share the next one.
#pragma once

#include <set>

#include "protocol/errands/errands.h"
#include "server/admin/service/server_parts.h"
#include "server/etcd/call_counters.h"
#include "server/etcd/service.h"

namespace paddock {

class EtcdMetrics {
 public:
  // Both must outlive its use.
  EtcdMetrics(const ServerParts& parts, etcd::Service& service)
      : parts_(parts), service_(service), errands_(parts.io.get_executor()) {}
  EtcdMetrics(const EtcdMetrics&) = delete;
  EtcdMetrics& operator=(const EtcdMetrics&) = delete;

  // Requires every event, before the service. Returns true for a scrape, which the service must not get.
  [[nodiscard]] bool intercept(const etcd::CallEvent& event, Instant now);
  // Call it at the end of each batch, before the service's outbox is emptied.
  void flush();

 private:
  void format_page();
  void answer(const errands::Errands::Answer& page);

  const ServerParts& parts_;
  etcd::Service& service_;
  etcd::CallCounters calls_;
  ServerId leader_{-1};
  int64_t leader_changes_ = 0;
  std::set<etcd::CallId> waiting_;     // for the next page
  std::set<etcd::CallId> formatting_;  // for the page that is being formatted
  bool is_formatting_ = false;
  errands::Errands errands_;
};

}  // namespace paddock
