// EtcdOverview: the data of the web console's etcd view, at /console/etcd (docs/monitoring.md).
//
// Owner: EtcdPort. Threads: the loop thread. The responses are formatted on the HTTP server's thread.
//
// Invariants
// 1. A response has key names only if its caller could read every key through the etcd port or a snapshot,
//    and never while users or client certificates protect the keys. That is decided for each response.
// 2. No request waits for the largest prefixes. It gets the last result, and may start the next scan.
// 3. A scan holds the loop for about a millisecond at a time, and scans run for at most a tenth of the time.
#pragma once

#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <memory>
#include <optional>

#include "server/admin/server_view.h"
#include "server/admin/service/server_parts.h"
#include "server/etcd/service.h"
#include "server/etcd/usage.h"
#include "server/http/messages.h"

namespace paddock {

class EtcdOverview {
 public:
  // All arguments must outlive it. Requires: the server has an etcd port.
  EtcdOverview(const ServerParts& parts, const admin::ServerView& view, const etcd::Service& service)
      : parts_(parts), view_(view), service_(service), pause_(parts.io) {}

  http::AnswerMaker answer(const http::Request& request);

 private:
  using Clock = std::chrono::steady_clock;

  // Null: the caller may see key names.
  const char* why_names_are_hidden(const http::Request& request) const;
  void scan_slice();

  const ServerParts& parts_;
  const admin::ServerView& view_;
  const etcd::Service& service_;
  boost::asio::steady_timer pause_;
  std::optional<etcd::UsageScan> scan_;  // in progress
  Clock::time_point scan_began_;
  Clock::time_point next_scan_;
  std::shared_ptr<const etcd::PrefixUsage> usage_;  // of the last scan
};

}  // namespace paddock
