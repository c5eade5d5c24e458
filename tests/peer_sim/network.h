// Network: machines with addresses, a DNS cache for each, and TCP between them.
//
// A cut link delays data until it heals or the sender gives up, as TCP does. A machine that loses its power
// or its address sends nothing, so its peers keep half-open connections.
//
// Owner: the world. Sockets live as long as the network, so a pointer to one never dangles.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "protocol/base/random.h"
#include "tests/sim/scheduler.h"

namespace paddock::peer_sim {

// Three voters, and one more machine under the id of one of them.
inline constexpr size_t kMachines = 4;
inline constexpr size_t kExtraMachine = 3;
using MachineId = size_t;

enum class Port : uint8_t { election, quorum };

struct Socket {
  MachineId machine = 0;
  std::string address;  // of its machine when it was opened
  Port port = Port::election;
  Socket* peer = nullptr;
  bool is_open = true;
  std::function<void(const std::string& message)> on_message{};
  std::function<void()> on_closed{};  // not after close()

  std::deque<std::string> unsent{};  // an empty message ends the connection
  std::optional<Instant> sending_since{};
};

class Network {
 public:
  static constexpr int64_t kConnectTimeoutMs = 5000;
  struct Options {
    int64_t max_latency_us = 500;
    int64_t dns_ttl_ms = 5000;
    bool has_nat = false;  // no machine sees the real source address of a connection
  };
  struct Dialled {
    Socket* socket = nullptr;
    bool is_refused = false;  // otherwise a failure is a timeout
  };
  // Returns a numeric address, or an empty string.
  using Fallback = std::function<std::string()>;

  Network(sim::Scheduler& scheduler, Random random, const Options& options)
      : scheduler_(scheduler), random_(random), options_(options) {}

  // --- Machines
  const std::string& address_of(MachineId machine) const { return hosts_.at(machine).address; }
  // Its previous address drops all packets from now on.
  void assign_new_address(MachineId machine);
  void set_powered(MachineId machine, bool is_powered) { hosts_.at(machine).is_powered = is_powered; }
  // Closes its sockets and ports. `is_silent`: its peers are not told.
  void end_process(MachineId machine, bool is_silent);
  void set_cut(MachineId one, MachineId other, bool is_cut);
  // Its packets on learner links wait meanwhile.
  void set_stalled(MachineId machine, bool is_stalled) { hosts_.at(machine).is_stalled = is_stalled; }

  // --- DNS
  void set_record(const std::string& name, const std::string& address) { records_[name] = address; }
  // While frozen, no cached answer expires.
  void freeze_caches(bool is_frozen) { are_caches_frozen_ = is_frozen; }
  // A numeric address resolves to itself.
  std::string resolve(MachineId machine, const std::string& host);
  // The machine's last answer, even if it has expired.
  std::string last_answer(MachineId machine, const std::string& host) const;

  // --- TCP
  // A null `on_accept` closes the port.
  void listen(MachineId machine, Port port, std::function<void(Socket&)> on_accept);
  // As net::Dial: the fallback is tried when the name has failed or has had a head start. The attempt ends
  // without a call once `is_wanted` returns false.
  void dial(MachineId from, const std::string& host, Port port, Fallback fallback,
            std::function<bool()> is_wanted, std::function<void(const Dialled&)> done);
  void send(Socket& socket, std::string message);
  // Earlier messages still arrive.
  void close(Socket& socket);
  std::string source_of(const Socket& socket) const;

 private:
  struct Answer {
    std::string address;
    Instant expires;
  };
  struct Host {
    std::string address;
    bool is_powered = true;
    bool is_stalled = false;
    std::array<bool, kMachines> is_cut{};
    std::array<std::function<void(Socket&)>, 2> ports;
    std::map<std::string, Answer> cache;
  };
  struct Attempt {
    MachineId from;
    std::string address;
    Port port;
    Fallback fallback;
    std::function<bool()> is_wanted;
    std::function<void(const Dialled&)> done;
    Instant began;
  };

  std::optional<MachineId> reach(MachineId from, const std::string& address) const;
  void after_latency(sim::Scheduler::Action action);
  void try_addresses(Attempt attempt);
  void deliver(Socket& socket);
  static void reset(Socket& socket);

  sim::Scheduler& scheduler_;
  Random random_;
  const Options options_;
  std::array<Host, kMachines> hosts_;
  std::map<std::string, std::string> records_;
  bool are_caches_frozen_ = false;
  int addresses_ = 0;
  std::deque<Socket> sockets_;
};

}  // namespace paddock::peer_sim
