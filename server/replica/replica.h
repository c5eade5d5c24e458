// Replica: one server's copy of the replicated state. It joins the engine (server/zab) and the tree (znode),
// orders and applies the requests of the front ends, and expires sessions. It knows no connection. It is pure:
// time comes in and work goes out, so the simulator runs it unchanged.
//
// Owner: main. Threads: the loop thread. Nothing here blocks.
//
// Invariants
// 1. Front ends see only committed transactions, in zxid order.
// 2. A request becomes at most one transaction (pending/pending_requests.h).
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "server/replica/api/admin_request.h"
#include "server/replica/api/session_front_end.h"
#include "server/replica/options.h"
#include "server/replica/restore/restore_options.h"
#include "server/store/contract.h"
#include "znode/digests/state_check.h"
#include "znode/quotas/quota_excess.h"

namespace paddock::replica {

// The ensemble's configuration cannot be read, so this server takes no part.
struct UnreadableMembers {
  std::string reason;
};
// An event for the operator's log.
using Remark = std::variant<znode::QuotaExcess, UnreadableMembers, IntegrityEvent, zab::PriorityEvent>;

struct HostWork {
  zab::Ready peers;  // disk work, messages, links and reads; its sequence is already consumed
  // For the checkpoint, in order, and before the disk work. If that work ends a snapshot, the deltas belong
  // to the state that the snapshot replaces.
  std::vector<znode::Delta> deltas;
  std::vector<zab::MembershipChanged> configs;  // for files and ports, in order
  std::vector<Remark> remarks;
  std::vector<AuditRecord> audit;            // to be written before any response of this batch is sent
  std::vector<history::Batch> history;       // to be written before `deltas`
  std::vector<AdminRequest> admin_requests;  // of other servers
  std::vector<AdminReply> admin_replies;     // to Replica::ask_servers()
  std::optional<Restored> restored;
};

class Core;

class Replica {
 public:
  // `state` holds the checkpoint, and the engine starts from `recovered`.
  Replica(const ReplicaOptions& options, std::unique_ptr<znode::State> state,
          const store::Recovered& recovered, Random random, Now now);
  ~Replica();
  Replica(const Replica&) = delete;
  Replica& operator=(const Replica&) = delete;

  // --- Front ends. The replica does not call them from its destructor.
  // The ZooKeeper front end must attach itself here before anything else is called.
  SessionHost& session_host();
  void attach(FrontEndId id, FrontEnd& front_end);

  // --- Input
  // Call it more often than every tick_ms, and first after a pause. Sessions do not age during a longer gap.
  void tick(Now now);
  void persisted(DiskSeq seq, Now now);
  // The events of peers go straight to the engine.
  zab::Engine& engine();
  // Sends an admin request to all other servers. HostWork::admin_replies has their replies, with the returned
  // number as AdminTicket::query.
  uint64_t ask_servers(std::string_view parameters);
  // Replies to one of HostWork::admin_requests.
  void reply_to_server(uint64_t query, std::string_view body);
  // Rounds up to this one are complete (SessionHost::start_read_round()).
  uint64_t last_read_round() const;
  void set_short_of_memory(bool is_short);
  void set_memory_limit(int64_t bytes);
  // While it is set, the writes of this server's clients wait, and a leader proposes none of other servers.
  // Sessions still begin and end.
  void delay_writes(bool delays, Now now);
  // One step of znode::Tree::compact(), with its result. Call it between batches.
  bool compact_tree();
  // As history::Recorder::set_memory().
  void set_history_memory(size_t held_bytes, size_t room_bytes);
  // This server's free space is below its reserve (guards/space_guard.h).
  void set_disk_low(bool is_low);
  // One step of a check of the memory. A finding disconnects the clients, and take_ready() begins the repair.
  znode::StateCheck::Result check_state(znode::StateCheck& check, size_t bytes, Now now);
  // The log has grown long. One of the next batches has a delta, however little has changed.
  void cut_delta();
  // It applies until the next call.
  void set_delta_room(DeltaRoom room);
  // About the size of the changes that no HostWork has had in a delta yet.
  size_t unbuilt_delta_bytes() const;
  // Applies the next records of store::Recovered::unloaded. The work has only deltas and history.
  // Requires: all of them are applied before the first take_ready().
  HostWork replay(std::span<const store::Append> records, Now now);
  // Replaces the tree of the whole ensemble by that of `snapshot`, and ends all sessions (restore_step.h).
  // `newest`: the highest zxid in it. HostWork::restored has the result. False: a restore is in progress.
  [[nodiscard]] bool restore(std::unique_ptr<znode::State> snapshot, Zxid newest, RestoreOptions options = {});

  // A quorum agrees on another tree, and this one must be saved before it is replaced. The request stays
  // until tree_saved() answers it. If it disappears or its id changes, the host abandons the file.
  std::optional<SaveRequest> save_request() const;
  // `file`: the name of the durable copy. After a fault, the server keeps its tree and asks again later.
  void tree_saved(uint64_t request, const Result<std::string>& file, Now now);

  // --- Output
  // Call it once after each batch of inputs, and then collect the output of the front ends.
  HostWork take_ready(Now now);
  // A restore, a delta or a front end needs another take_ready() without waiting for input.
  bool wants_turn() const;

  // --- Shutdown
  // Accepts no new requests, and makes a leader transfer its leadership. idle() tells when both are done.
  void drain(Now now);
  bool idle() const;

  // --- Status
  // The server has a leader, or serves readers without one. ServerStatus::serving says if clients may connect.
  bool serving() const;
  // The tree is corrupt, or a comparison or repair of it is under way. Nothing of it may be exported.
  bool is_state_corrupt() const;
  ServerStatus status(Now now) const;
  DigestStatus digests() const;
  HistoryStatus history() const;
  Activity& activity();
  void reset_server_stats();
  const znode::State& state() const;
  // A snapshot or a reload is in progress, so state() may be empty.
  bool is_replacing_state() const;

 private:
  void take_changes(HostWork& work);
  void process_sequence(zab::Ready& work, Now now);
  bool has_outstanding_requests() const;

  const std::unique_ptr<Core> core_;
  bool is_draining_ = false;
  bool hands_over_ = false;  // the drain waits for the transfer of the leadership
};

}  // namespace paddock::replica
