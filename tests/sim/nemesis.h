// Nemesis: makes faults come and go, as the knobs say, until it is told to stop.
#pragma once

#include <functional>
#include <memory>
#include <set>
#include <vector>

#include "protocol/base/random.h"
#include "tests/sim/client.h"
#include "tests/sim/server.h"
#include "tests/sim/world.h"

namespace paddock::sim {

class Nemesis {
 public:
  Nemesis(World& world, std::vector<std::unique_ptr<Client>>& clients, Random random);

  void start();
  // No more faults; the network is whole and every server runs, but for a minority that may stay away.
  void stop();
  // The same, but only these servers are repaired and started.
  void stop(const std::set<ServerId>& repaired);
  // By then the last pause and the last stall of the safety phase have ended.
  Instant calm_at() const;
  size_t faults() const { return faults_; }

  // Null if there is none.
  Server* serving_leader();
  // Its data is intact, and it may vote.
  bool is_sound(const Server& server) const;
  bool may_damage(const Server& server) const;
  void wipe(Server& server);
  // A reconfiguration has made a lost disk necessary for a quorum, so the ensemble needs an operator.
  bool has_lost_quorum() const;

 private:
  struct Kind {
    const char* name;
    int weight;
    void (Nemesis::*strike)();
  };
  void arm();
  void strike();
  int64_t lasting_ns();
  bool is_spare(const Server& server) const;
  // A leader more often than its share.
  Server& any_server();
  void take_down(Server& server, bool lossy);
  void bring_back(Server& server, int64_t after_ns);

  // No packet passes to it (incoming) or from it (outgoing), but for those of clients.
  void cut_off(Server& lone, bool incoming, bool outgoing, int64_t lasts_ns);

  void kill();
  void cut_power();
  void terminate();
  void black_out();
  void pause();
  void reset_connection();
  void isolate();
  void cut_one_way();
  void stall();
  void slow_disk();
  void hang(Server& server);
  void hang_disk();
  void fail_disk();
  void fill_disk();
  // In nemesis_damage.cpp
  bool can_do_without(const Server& server) const;
  bool is_quorum_after_restart(const std::set<ServerId>& servers) const;
  void note_loss(Server& server, const char* kind);
  void rot(Server& server);
  void mount_copy(Server& server);
  void copy_disk();
  void wipe_disk();
  void rot_disk();
  void flip_memory_bit();
  void disturb_client();
  void kill_client();
  void jump_clock();
  // In nemesis_schemes.cpp
  void scatter_clients(int64_t within_ns);
  void vanish();
  void depose_leader();
  void hurry_one_follower();
  void interrupt();
  void lie_in_wait(Server& server);
  std::set<ServerId> send_away_all_but(const Server& leader, const Server& follower);
  void forget_commits();
  void migrate_session();
  void restart_leader();
  void strand_client();
  void disturb_reconfiguration(Server& server);
  void turn_oracle();
  bool may_be_allowed(const Server& server) const;

  World& world_;
  std::vector<std::unique_ptr<Client>>& clients_;
  Random random_;
  std::vector<Kind> kinds_;
  bool stopped_ = false;
  bool waiting_ = false;  // for a server to interrupt
  size_t faults_ = 0;
  std::vector<DiskImage> copies_;  // of any servers' directories, oldest first
  int64_t seen_proposal_ = 0;      // the version of the newest configuration that was proposed
};

}  // namespace paddock::sim
