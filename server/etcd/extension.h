// Extension: a part of the etcd service that owns some methods, operations or znodes, or that checks
// permissions. The service creates its extensions with make_extensions() and calls them on the loop thread.
// Every hook does nothing by default.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/base/time.h"
#include "protocol/etcd/call.h"
#include "server/etcd/options.h"
#include "server/etcd/request.h"
#include "server/etcd/store.h"
#include "server/replica/api/front_end.h"
#include "znode/reserved.h"

namespace paddock::etcd {

// How a call ended.
struct Outcome {
  Error error = Error::ok;
  std::string message{};   // replaces the text of `error` if it is not empty
  std::string response{};  // encoded
  Zxid zxid{};             // of the transaction of a write
};
using Completion = std::function<void(Outcome)>;

// The leader's state with all transactions that it has proposed, and its means to propose another.
class Plan {
 public:
  virtual const Header& header() const = 0;
  // The planned keyspace is what Store::index() shows at end_of(revision()).
  virtual int64_t revision() const = 0;
  virtual bool has_lease(int64_t id) const = 0;
  virtual bool has_leases() const = 0;
  virtual int64_t ttl_of(int64_t lease) const = 0;  // in seconds; 0: it does not exist
  virtual Zxid zxid() const = 0;                    // of the request that is being planned
  // Proposes the changes, and `header` unless it is null, as one transaction. The folders of the current
  // generation are created first. If the header names another generation, later writes wait until the store
  // has loaded it. On an error nothing has changed. At most one call for a request may succeed.
  [[nodiscard]] virtual Error propose(std::span<const znode::ReservedChange> changes,
                                      const Header* header) = 0;
  // Proposes a configuration instead, whose version must be that of the current one.
  [[nodiscard]] virtual Error reconfigure(const zab::Membership& next) = 0;

 protected:
  ~Plan() = default;
};

// The service's interface for its extensions. No method calls a completion before it returns. Each completion
// is called once: with the result, or with a timeout after ServiceOptions::request_timeout_ms.
class ExtensionHost {
 public:
  virtual const ServiceOptions& options() const = 0;
  virtual replica::FrontEndHost& replica() = 0;
  virtual const Store& store() const = 0;
  // For a read that takes more than one slice.
  virtual RevisionHolds& holds() = 0;
  virtual Now now() const = 0;
  virtual ResponseHeader response_header() const = 0;
  // Whether this server or any voter is near its memory limit, or the disks are full. Nothing may grow then:
  // use Error::no_space.
  virtual bool is_short_of_memory() const = 0;

  // While clients are held, their calls wait as if the store were not ready. Those of extensions continue.
  virtual void hold_clients(bool are_held) = 0;
  // Null if the call has ended.
  virtual const Caller* caller_of(CallId call) const = 0;
  // For the messages of a stream. End a call with finish().
  virtual Outbox& outbox() = 0;
  // Ends a call that Extension::open() got. A unary call that succeeds is answered with outcome.response.
  virtual void finish(CallId call, Outcome outcome) = 0;

  // Runs a unary method of KV or Lease, with the checks of a client's call.
  virtual void execute(Method method, Identity identity, std::string request, Completion done) = 0;
  // Sends `body` to Extension::plan() on the leader. `done` runs when the transaction is applied here.
  // Requires: operation >= kFirstExtensionOperation.
  virtual void propose(uint8_t operation, Identity identity, std::string body, Completion done) = 0;
  // `done` runs when the store is ready, and includes all that was committed before this call.
  virtual void after_read_round(Completion done) = 0;
  // `work` runs on another thread, and `done` gets its result on the loop thread. There is no timeout.
  virtual void run_job(std::function<std::string()> work, std::function<void(std::string)> done) = 0;

 protected:
  ~ExtensionHost() = default;
};

class Extension {
 public:
  virtual ~Extension() = default;

  // --- Calls
  virtual bool serves(Method /*method*/) const { return false; }
  // Called when the store is ready and the rate limits admit the call. The method must not stream requests.
  virtual void open(CallId /*call*/, Method /*method*/, const Identity& /*identity*/,
                    std::string_view /*request*/) {}
  // A call that open() got has ended without finish(): the client has gone, or it required a leader.
  virtual void cancelled(CallId /*call*/) {}
  // Outbox::room() may have grown for the calls of the connection.
  virtual void drained(uint64_t /*connection*/) {}
  // As in replica::FrontEnd. The store may not be ready.
  virtual void work(Budget& /*budget*/) {}
  virtual bool has_work() const { return false; }

  // --- Permissions. The store is ready during these calls.
  // Why the caller may not use the port at all, or empty. Health checks are exempt.
  virtual std::string_view refusal(const Caller& /*caller*/) const { return {}; }
  // Called once for each call. A stream keeps its identity.
  virtual void identify(std::string_view /*token*/, const Caller& /*caller*/, Identity& /*identity*/) {}
  // Checks a request of one of the service's own methods. A write is checked on the leader, with `plan`. A
  // read is checked just before it is answered, and `plan` is null. A watcher comes as a RangeRequest, and a
  // keep-alive as a LeaseStatus. Method::probe is not checked.
  virtual Error check(const Identity& /*identity*/, Method /*method*/, const Request& /*request*/,
                      const Plan* /*plan*/) {
    return Error::ok;
  }
  // Whether keys must be left out of the load statistics.
  virtual bool hides_keys() const { return false; }

  // --- On the leader
  // Returns nothing for an operation of another extension. See refusal_for() for the errors that can be
  // returned; Error::not_leader makes the sender try again.
  virtual std::optional<Error> plan(uint8_t /*operation*/, const Identity& /*identity*/,
                                    std::string_view /*body*/, Plan& /*plan*/) {
    return std::nullopt;
  }
  // Planning begins or resumes. Nothing is outstanding, so the planned state equals the applied one.
  virtual void plan_reset() {}

  // --- The applied state
  // The store is still ready, but is about to drop its content.
  virtual void unloading() {}
  // The store is ready, after a start, a snapshot, a restore or an import. While it is not ready, the next
  // two hooks are not called.
  virtual void loaded() {}
  // A node below Paths::auth() was created or changed, or was deleted if there is no `data`.
  virtual void node_changed(std::string_view /*path*/, std::optional<std::string_view> /*data*/) {}
  // Called for each change of a revision, when all of them are applied.
  virtual void key_changed(const Change& /*change*/) {}
  virtual void tick() {}
};

using Extensions = std::vector<std::unique_ptr<Extension>>;
// `host` outlives the extensions. Their constructors may use only its options().
Extensions make_extensions(ExtensionHost& host);

}  // namespace paddock::etcd
