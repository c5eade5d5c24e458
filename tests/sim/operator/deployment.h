// Deployment: the servers and clients of an operator run, with the steps that all of the operator's actions
// share: starting and stopping servers, injecting faults, and waiting for the ensemble to recover (rule H4).
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "tests/sim/operator/history_observer.h"
#include "tests/sim/operator/item_clients.h"
#include "tests/sim/run.h"

namespace paddock::sim {

class Deployment {
 public:
  using Ids = std::vector<int64_t>;
  using Condition = std::function<bool()>;
  static constexpr int64_t kLimitMs = 60'000;
  enum class Load { none, reads, all };
  enum class Logs { purged, kept };  // with kept logs, an ordinary synchronization rarely needs a snapshot

  // Without `serves_etcd`, an ensemble stays empty until a client connects.
  Deployment(Trace& trace, Random seeded, bool serves_etcd, bool changes_members, Logs logs = Logs::purged);

  Random random;
  World world;
  HistoryObserver history{world};
  ViewChecker znodes{"zxid"};
  ViewChecker keys{"revision"};
  const bool has_etcd;
  const bool has_member_api;
  Ids members;                            // the servers that clients use and faults hit
  std::map<int64_t, ServerSetup> setups;  // for each server's next start

  // Only a run with other ids than 1, 2, 3 and so on needs this. Those are added at their first use.
  void add_server(int64_t id);
  Server& server(int64_t id) { return port(id).server(); }
  EtcdPort& port(int64_t id);
  zab::Engine& engine(int64_t id) { return server(id).replica()->engine(); }
  const DiskImage& disk(int64_t id) { return server(id).disk().durable(); }
  int64_t any(const Ids& ids) { return ids[random.below(ids.size())]; }
  Ids shuffled(Ids ids);
  Ids members_except(int64_t id) const;
  // A random member if none leads.
  int64_t leader();
  // Records an action in the trace and the coverage.
  void note(const char* action);

  // --- Servers. Starting a running server, or stopping a stopped one, does nothing.
  // Writes the configuration files of `ids`, which become the members.
  void configure(const Ids& ids);
  void start(int64_t id);
  void stop(int64_t id);
  // In a random order, with pauses.
  void stop_all();
  // Stops the server and gives it another directory, by default an empty one.
  void mount(int64_t id, Directory directory = {});

  // --- Clients
  // Load::none also disconnects them.
  void set_load(Load load);
  // Each client takes a step at once.
  void prompt_clients();
  // A new client of another cluster, which only the caller drives.
  ItemClient& add_foreign_client();

  // --- Time
  // False: the condition did not hold within the limit.
  bool run_until(const Condition& reached, int64_t limit_ms);
  // Violates H4 with the text `failure` if the condition does not come to hold.
  void await(const Condition& reached, const char* failure);
  // For a random time, or a random number of events.
  void wait(int64_t most_ms);
  void wait_events(uint64_t most);

  // --- Faults
  // Lasts until the network heals. `resets`: the connections break at once.
  void cut(int64_t a, int64_t b, bool resets);
  void isolate(int64_t id);
  // Crashes or isolates `target`, the leader or another member, or crashes all.
  void strike(int64_t target);
  // Heals the network and starts all members.
  void repair();
  // Some crashes and partitions, and then repair().
  void trouble();

  // --- Recovery
  // Returns when all of `ids` serve the same state, and have it on their disks.
  void converge(const Ids& ids);
  // Whether any server acknowledges a new write.
  bool commits_within(int64_t limit_ms);
  // Returns when each client has completed a read and a write.
  void await_clients();
  // trouble(), after which all members and clients must recover.
  void settle();

  // The result of the whole run. After a violation, it prints the end of the trace unless `tail` is null.
  RunResult report(std::optional<Violation> violation, std::FILE* tail, std::string description) const;

 private:
  void stop_if_removed(int64_t id);
  void schedule(ItemClient& client);
  void prompt(ItemClient& client, ItemClient::Action action);
  ItemClient::Action draw_action();

  etcd::testing::History plans_;
  std::map<int64_t, std::unique_ptr<EtcdPort>> ports_;
  std::vector<std::unique_ptr<ItemClient>> clients_;
  std::deque<ViewChecker> foreign_views_;
  std::deque<ZnodeClient> foreign_clients_;
  Load load_ = Load::all;
};

}  // namespace paddock::sim
