// A private paddockd for the tests of a program that uses <paddock/paddock.h> or any other ZooKeeper client.
//
//   paddock::testing::Server server;
//   auto zk = paddock::connect(server.address());
//   const auto done = zk.with_lock("/locks/a", 10s, [&](const paddock::LockScope& lock) {
//     server.expire_session(zk);
//     work_until(lock.lost());
//   });
//   assert(done.code() == paddock::Errc::lost);
//
// Each Server has its own loopback port and temporary directory, so tests can run in parallel. The process
// and the directory go with the object, or with the test program if that crashes or is killed. The
// server has its own process group, so it survives a Ctrl-C that the test program or a debugger handles.
//
// Threads: any thread may call any function. Errors: every failure throws a paddock::Error that explains it.
#pragma once

#include <paddock/paddock.h>

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#pragma GCC visibility push(default)

namespace paddock::facade {
class TestServer;
}

namespace paddock {
inline namespace v2 {
namespace testing {

// The settings of a Server. All are optional.
struct ServerOptions {
  // The path of paddockd. If it is empty, the variable PADDOCKD applies, then the paddockd that was installed
  // or built with this library, and then PATH.
  std::string program = {};
  // Further lines for zoo.cfg, such as "enforceQuota=true".
  std::vector<std::string> settings = {};
};

// A standalone paddockd that runs for as long as this object exists.
class Server {
 public:
  // Returns when the server accepts sessions. It grants session timeouts from 200 ms to 10 minutes.
  explicit Server(const ServerOptions& options = {});
  // Kills the server and deletes its data. In a forked child it does neither.
  ~Server();
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  // The connect string. It never changes.
  std::string address() const;
  // Another connect string of the same server for each name, so that a test can cut off one client.
  std::string address(std::string_view client) const;

  // Kills the server, and returns when it serves again. Its nodes and sessions survive.
  void restart();
  // The two halves of restart(). Each does nothing if the server is in that state already. No session expires
  // while the server is stopped.
  void stop();
  void start();
  // Simulates a network partition until reconnect(): connections stay open, but deliver nothing. The server
  // keeps running, and expires the sessions whose timeout passes.
  void cut_off();
  void reconnect();
  // The same for only those who use address(client). reconnect() without a name reconnects them too.
  void cut_off(std::string_view client);
  void reconnect(std::string_view client);
  // Ends the current session of `zk`, which deletes its locks and memberships without any warning. Returns
  // when `zk` has started a new session, or at once if it is cut off.
  void expire_session(const Connection& zk);
  // Ends all sessions, or those that use address(client), of any client library and any process. Then waits
  // up to 5 s until each client that was connected and is not cut off has started a new session. Throws if no
  // such client has ever had a session.
  void expire_session();
  void expire_session(std::string_view client);

 private:
  std::unique_ptr<facade::TestServer> server_;
};

}  // namespace testing
}  // namespace v2
}  // namespace paddock

#pragma GCC visibility pop
