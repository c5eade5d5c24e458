// Host: carries out what the replica wants done. It brings the peers' events and the disk's completions in,
// and takes messages, disk work, checkpoint deltas and the ports' responses out, once per batch.
//
// Owner: main. Threads: the loop thread.
//
// Invariants
// 1. take_ready() runs once behind every batch of inputs. Messages are sent before disk work is handed over,
//    so that the peers' disks work while ours does, and that before any answer.
// 2. After drain() the loop ends as soon as everything accepted is answered and taken, or at the
//    deadline.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>

#include "server/admin/service/admin_service.h"
#include "server/admin/service/audit_log.h"
#include "server/admin/service/disk_progress.h"
#include "server/config/settings/settings.h"
#include "server/history/history_store.h"
#include "server/main/disk_reserve.h"
#include "server/main/ensemble/member_watch.h"
#include "server/main/ensemble/oracle_file.h"
#include "server/main/ensemble/peers.h"
#include "server/main/ensemble/reconfiguration.h"
#include "server/main/front_end_port.h"
#include "server/main/image_opener.h"
#include "server/main/memory_guard.h"
#include "server/main/tree_saver.h"
#include "server/net/threads/io_threads.h"
#include "server/replica/replica.h"
#include "server/store/store.h"
#include "server/system/clock.h"
#include "server/zookeeper/port/port.h"

namespace paddock {

class Host {
 public:
  using Ports = std::vector<std::unique_ptr<FrontEndPort>>;
  using MakePorts = std::function<Ports(AdminHooks&, net::IoThreads&)>;  // the constructor calls it

  // `audit`, `history`: null if there is none.
  Host(boost::asio::io_context& io, const Settings& settings, replica::Replica& replica, store::Store& store,
       const DiskWatchdog& watchdog, AuditLog* audit, history::HistoryStore* history,
       const StartRecord& start, Random random, const MakePorts& make_ports);

  // Applies the part of the recovered log that is not in memory. Call it before start().
  Status replay();
  // Opens the ports, waits for those that an earlier process still has, and starts the clock. A fault names
  // the address.
  Status start();
  // See Peers::set_etcd_handler().
  void set_etcd_peer_handler(std::function<void(const std::string&)> handler) {
    if (peers_) peers_->set_etcd_handler(std::move(handler));
  }
  void set_empty_member_watch(EmptyMemberWatch& watch) {
    if (peers_) peers_->set_empty_member_watch(watch);
  }
  // No new connections and requests; ends the loop when the outstanding ones are answered.
  void drain();
  // Call it after the loop has ended, and before the store closes. It completes the repair of corrupt files.
  void finish() { admin_.finish(); }
  // Takes over what a server that runs can change (setting_changes.h), and leaves the rest as it is.
  void adjust(const Settings& settings);
  void move_members(const std::vector<zab::Member>& members) {
    if (peers_) peers_->move_members(members);
  }
  void look_for_certificates() { clients_.look_for_certificates(); }
  // The store's events, on the loop thread: a piece of disk work is durable; what was read.
  void persisted(DiskSeq seq);
  void history_fetched(const store::HistoryFetched& history);
  void snapshot_piece(const store::SnapshotPiece& piece);
  // The history's, too.
  void past_answered(const history::Response& answer);

  uint16_t client_port() const { return clients_.port(); }
  uint16_t secure_client_port() const { return clients_.secure_port(); }
  uint16_t admin_port() const { return admin_.port(); }

 private:
  void arm_tick();
  void arm_engine_timer();
  void tick(Now now);
  void end_client_batch();
  void step();
  void store_changes(replica::HostWork& work);
  void submit(std::vector<store::LogWork> work, Zxid committed);
  void heed_oracle(bool grants, Instant asked_at);
  void note_commit_point();
  void end_if_drained();

  boost::asio::io_context& io_;
  Settings settings_;
  replica::Replica& replica_;
  store::Store& store_;
  AuditLog* const audit_;
  history::HistoryStore* const history_;
  DiskProgressWatch disk_progress_;
  DiskReserve disk_reserve_{settings_, replica_, store_};
  BatchClock clock_;
  TreeSaver tree_saver_{io_, settings_.store.data_dir, replica_, store_, [this] { step(); }};
  ImageOpener images_;
  net::IoThreads io_threads_;  // before its users
  Instant tick_due_;           // at the latest
  zookeeper::Port zookeeper_;
  net::ClientServer& clients_ = zookeeper_.sockets();
  const std::unique_ptr<Peers> peers_;              // null: standalone
  std::optional<Reconfiguration> reconfiguration_;  // if it may be reconfigured
  std::optional<OracleFile> oracle_;                // if there is one
  std::optional<MemberWatch> members_;              // if etcd's API may change the members
  boost::asio::steady_timer tick_timer_;
  boost::asio::steady_timer engine_timer_;
  std::optional<Instant> engine_timer_at_;  // it is armed for
  Zxid committed_;         // as the replica last said
  Zxid noted_;             // in the log's last group
  bool log_used_ = false;  // since the last tick
  int lone_appends_ = 0;   // log writes in a row with at most one client request in between
  bool trimmed_ = false;
  bool turn_posted_ = false;
  std::optional<Instant> port_drain_deadline_;  // the ports of the front ends drain first,
  std::optional<Instant> drain_deadline_;       // and then the replica
  Ports ports_;
  std::unique_ptr<MemoryGuard> memory_;
  AdminService admin_;  // last, so that its threads stop first
};

}  // namespace paddock
