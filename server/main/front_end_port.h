// FrontEndPort: the part of a front end that does I/O, as the host drives it. An implementation owns its
// replica::FrontEnd, attaches it to the replica in its constructor, and owns the sockets.
//
// Owner: Host. Threads: the loop thread. After it has passed input to its front end, a port calls the host's
// `step` function once for the whole batch.
#pragma once

#include <vector>

#include "protocol/base/result.h"
#include "protocol/reports/server_report.h"
#include "server/admin/metrics.h"
#include "server/config/settings/settings.h"

namespace paddock {

class FrontEndPort {
 public:
  virtual ~FrontEndPort() = default;

  // Opens the sockets, before the seccomp filter is installed. A fault names the address, and stops the
  // start.
  virtual Status start() = 0;
  // Sends the front end's output and logs its events. Called at the end of each batch, after the audit log.
  virtual void flush() = 0;
  // SIGTERM: accepts nothing new, and finishes what it has accepted.
  virtual void drain() = 0;
  virtual bool is_idle() const = 0;
  // SIGHUP: applies changed settings and reloads certificates.
  virtual void adjust(const Settings& /*settings*/) {}
  // The metrics appear in mntr, `monitor` and the Prometheus output.
  virtual void add_metrics(std::vector<admin::Metric>& metrics) const = 0;
  // Adds what `paddock health` and the console judge.
  virtual void describe(reports::ServerReport& /*report*/) const {}
};

}  // namespace paddock
