// Service: the etcd v3 API as a front end of the replica. It takes the transport's CallEvents, and puts the
// responses into its Outbox. docs/internals/etcd.md describes the design.
//
// Owner: the host, which attaches front_end() to the replica on every server, because any server may become
// the leader. It must outlive the replica's last call. Threads: the loop thread. It is pure.
//
// After each batch of events the host calls Replica::take_ready(), and then empties the outbox and the jobs.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "protocol/base/random.h"
#include "protocol/base/time.h"
#include "protocol/etcd/call.h"
#include "protocol/membership/member_directory.h"
#include "server/etcd/options.h"
#include "server/etcd/stats.h"
#include "server/replica/api/front_end.h"

namespace paddock::etcd {

class Extension;
class Store;

// Work that must not run on the loop thread.
struct Job {
  uint64_t id = 0;
  std::function<std::string()> work;
};

class Service {
 public:
  // `random` chooses lease ids and the cluster id, so its seed must differ between processes.
  Service(ServiceOptions options, Random random);
  ~Service();
  Service(const Service&) = delete;
  Service& operator=(const Service&) = delete;

  replica::FrontEnd& front_end();

  // Requires: front_end() is attached.
  void on_event(CallEvent&& event, Now now);
  Outbox& outbox();

  // Call it whenever the memory may have changed noticeably. Returns whether this server is near its limit.
  bool note_memory(MemoryUse memory);
  // An estimate of the memory of calls, watchers and unsent responses.
  size_t buffered_bytes() const;
  // The client address of each refusal for lack of memory since the last call.
  std::vector<std::string> take_refused();

  std::vector<Job> take_jobs();
  void job_done(uint64_t id, std::string result, Now now);

  // Whether no unary call waits for the leader or a quorum, so that a shutdown would not lose an answer.
  bool is_idle() const;
  // Whether `paddock drain` wants clients to use other servers.
  bool is_drained() const;
  // Whether the cluster has removed this member and no longer needs it. The host then stops the server.
  bool is_removed() const;
  // For a peer that wants to join. Call both only between batches.
  zab::MemberDirectory directory() const;
  const replica::ServerState& server() const;
  ServiceStats stats() const;
  const Store& store() const;
  const std::vector<std::unique_ptr<Extension>>& extensions() const;

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace paddock::etcd
