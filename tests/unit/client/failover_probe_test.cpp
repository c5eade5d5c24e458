#include "client/connection/failover_probe.h"

#include <catch2/catch.hpp>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace paddock::client {
namespace {

// A probe of a client of server "own", over a network that the test controls.
class ProbedServers {
 public:
  explicit ProbedServers(const std::vector<std::string>& names) {
    for (const std::string& name : names) servers_.push_back({name, 2181});
  }

  // Returns whether the client leaves within that time.
  bool leaves_within(int64_t ms) {
    for (const Instant end = now_.plus_ms(ms); now_ < end; now_ = now_.plus_ms(100)) {
      if (probe_.should_leave(servers_, now_)) return true;
      for (const auto& [name, listener] : std::exchange(opening_, {})) {
        const auto found = responses_.find(name);
        if (found == responses_.end()) continue;
        listener.opened();
        listener.received(found->second);
      }
    }
    return false;
  }
  // New connections to this server succeed from now on.
  void respond(const std::string& name, const std::string& response) { responses_[name] = response; }

 private:
  using Opening = std::map<std::string, Transport::Listener>;

  class Connection : public Transport {
   public:
    explicit Connection(Opening& opening) : opening_(opening) {}
    void open(const HostPort& server, Listener listener) override {
      opening_[server.host] = std::move(listener);
    }
    void send(std::string bytes) override { CHECK(bytes == "srvr"); }
    void close() override {}

   private:
    Opening& opening_;
  };

  std::vector<HostPort> servers_;
  std::map<std::string, std::string> responses_;
  Opening opening_;
  Instant now_ = Instant{}.plus_ms(1'000'000);
  FailoverProbe probe_{[this] { return std::make_shared<Connection>(opening_); }, {"own", 2181}, 500, now_};
};

constexpr const char* kServingResponse = "Zxid: 0x1\nMode: follower\nNode count: 5\n";

}  // namespace

TEST_CASE("a client leaves a silent server at once for one that serves") {
  ProbedServers servers({"own", "down", "other"});
  servers.respond("other", kServingResponse);
  CHECK(servers.leaves_within(300));
}

TEST_CASE("a client stays with a silent server until another one serves") {
  ProbedServers servers({"own", "other"});
  CHECK_FALSE(servers.leaves_within(10'000));
  servers.respond("other", GENERATE("This ZooKeeper instance is not currently serving requests\n",
                                    "Mode: read-only\n", "Mode: re"));
  CHECK_FALSE(servers.leaves_within(10'000));
  servers.respond("other", kServingResponse);
  CHECK(servers.leaves_within(7000));
}

TEST_CASE("a client stays with its only server while that is silent") {
  ProbedServers servers({"own"});
  CHECK_FALSE(servers.leaves_within(20'000));
}

TEST_CASE("after a network pause the old connection has time for a retransmission") {
  ProbedServers servers({"own", "other"});
  CHECK_FALSE(servers.leaves_within(1000));
  servers.respond("own", kServingResponse);
  servers.respond("other", kServingResponse);
  // The pause lasted 1.5 s, so TCP retransmits 3.1 s after the first loss.
  CHECK_FALSE(servers.leaves_within(2000));
  CHECK(servers.leaves_within(2000));
}

}  // namespace paddock::client
