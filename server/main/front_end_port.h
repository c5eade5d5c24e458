// FrontEndPort: the part of a front end that does I/O, as the host drives it. An implementation owns its
// replica::FrontEnd, attaches it to the replica in its constructor, and owns the sockets. It adds its admin
// commands to the AdminHooks there too.
//
// Owner: Host. Threads: the loop thread. After it has passed input to its front end, a port calls the host's
// `step` function once for the whole batch.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "protocol/base/result.h"
#include "protocol/membership/member_directory.h"
#include "protocol/reports/server_report.h"
#include "server/admin/metrics.h"
#include "server/config/settings/settings.h"

namespace paddock {

// A port whose buffers and data count against the memory limit, as MemoryGuard sees it.
class PortMemory {
 public:
  struct Use {
    bool has_keyspace = false;  // it indexes data of the tree
    size_t buffered_bytes = 0;
    std::vector<std::string> refused = {};  // the client address of each refusal since the last call
  };
  // Called at the start of each batch.
  virtual Use take_use() = 0;
  // Called after each measurement of the process. `buffer_bytes`: the room for each kind of buffer.
  virtual void note_memory(int64_t data_bytes, int64_t socket_bytes, int64_t limit_bytes,
                           size_t buffer_bytes) = 0;

 protected:
  ~PortMemory() = default;
};

// A port whose clients add and remove servers, as MemberWatch sees it.
class PortMembers {
 public:
  virtual zab::MemberDirectory directory() const = 0;
  virtual bool is_removed() const = 0;  // this server, permanently

 protected:
  ~PortMembers() = default;
};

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
  // Null if the port has no such side. The host asks once.
  virtual PortMemory* memory() { return nullptr; }
  virtual const PortMembers* members() const { return nullptr; }
};

}  // namespace paddock
