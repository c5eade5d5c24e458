// LockLoad: the load of `paddock bench --ops lock`. Clients of the C++ library contend for <root>/lock. Each
// releases the lock as soon as it has it, and asks again.
//
// The counters get one latency for each handover, from the start of a release to the next grant. A failed
// request and a lock that is lost when it is granted count as errors.
//
// Owner: one thread, on which all clients run during the calls. After a fault, only the destructor may be
// called, and the sessions end by their timeout.
#pragma once

#include <boost/asio/io_context.hpp>
#include <cstdint>
#include <functional>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

#include "client/coroutine.h"
#include "client/program/bench/connection.h"
#include "client/program/bench/options.h"
#include "protocol/base/result.h"

namespace paddock::client::bench {

class LockLoad {
 public:
  // `options` must outlive the load.
  explicit LockLoad(const BenchOptions& options) : options_(options), path_(options.root + "/lock") {}

  // Opens the sessions, spread over the servers in turn, and creates the lock's directory.
  Status prepare();
  // Starts the contenders, and runs them until the queue has formed.
  Status start();
  // A fault: a connection was lost.
  Status run(int64_t deadline_ns);
  // Stops the contenders, deletes the directory unless it is to be kept, and closes the sessions.
  Status finish();

  Counters& counters() { return counters_; }

 private:
  Status connect(const HostPort& server, const ClientOptions& client);
  Async<void> contend(ClientPtr zk);
  void count_error(ErrorCode err);
  // Returns at the deadline, when `done` is true, or when a connection is lost.
  Status run_until(int64_t deadline_ns, const std::function<bool()>& done);
  // Runs `request`, and returns its result. A fault: there is none in time.
  template <class T>
  Result<ErrorCode> await(Async<Outcome<T>> request);

  const BenchOptions& options_;
  const std::string path_;
  Counters counters_;
  std::optional<Fault> lost_;
  std::optional<int64_t> released_ns_;
  std::stop_source stop_;
  size_t contending_ = 0;
  boost::asio::io_context io_{1};
  std::vector<ClientPtr> clients_;
  std::vector<Subscription> states_;  // one for each client
};

}  // namespace paddock::client::bench
