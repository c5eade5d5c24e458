// The writes to Consul's keys, sessions and locks, each planned as one Transaction. Pure.
//
// Why a lock never has two holders
// 1. The holder is part of the key's own znode, and every change of that znode is conditional on what was
//    read (transaction.h). If two agents see a free key, one fails and plans again. A stale read, a
//    pause or a change of the leader can only make a write fail.
// 2. An acquisition checks the session's version and records a hold below the session, in the same multi. The
//    end of a session changes that version, and its znode cannot be removed while it has a hold. So an ended
//    session acquires nothing, and no key of it is overlooked.
// 3. Only a release, a deletion or the end of the session takes a key from its holder. An end is a committed
//    write, after which every renewal fails. Any agent can continue one that was interrupted.
// 4. A renewal is a write, so it needs a quorum. An agent ends a TTL session only if the znode is still the
//    one that it has watched for the whole period (expiry.h). It saw that znode after the client had sent the
//    renewal, so the client's own TTL runs out first. Clocks must agree in their rate only.
// 5. A session without a TTL ends when its agent's ephemeral znode has gone. An agent without a server fails
//    its blocking queries before its ZooKeeper session can expire (port/agent.h), and that tells the holder.
//    If it has no checks either, only a client ends it.
// 6. The multi that takes a key from an ended session also stores its lock delay. Acquisitions fail until an
//    agent has watched that znode for the whole delay, also on an agent that starts later.
// 7. A write whose response is lost is never repeated before its outcome is known (port/writer.h).
//
// An index is a zxid, and so is the same on all agents. As in Consul, a write that changes nothing keeps the
// ModifyIndex, and a plain write resets the LockIndex but keeps the holder. No rule above uses the LockIndex.
//
// Other ZooKeeper clients that change these znodes are outside these rules, as is a restore of old data.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "client/program/agent/key_txn.h"
#include "client/program/agent/transaction.h"

namespace paddock::agent {

// A plan adds no further key once its multi has this size. With one more value, it still fits into the
// server's default limit of 1 MiB.
inline constexpr size_t kBatchBytes = 384 << 10;

struct PutKey {
  enum class Mode : uint8_t { set, cas, acquire, release };
  std::string key;
  std::string value = {};
  uint64_t flags = 0;
  Mode mode = Mode::set;
  uint64_t cas = 0;  // 0: the key must not exist
  std::string session = {};
};

struct DeleteKey {
  std::string key;
  std::optional<uint64_t> cas = {};
};

// One batch of a recursive deletion: removes keys that an earlier read has found, whatever they hold now.
struct DeleteKeys {
  struct Entry {
    std::string key;
    std::string session;
    bool has_children = false;
  };
  std::vector<Entry> entries;
};

// Removes those of these znodes that are directories without children. Children come before their parents.
struct PruneDirectories {
  std::vector<std::string> paths;
};

struct CreateSession {
  std::string id;
  SessionRecord record;
};

struct RenewSession {
  std::string id;
};

struct EndSession {
  std::string id;
  std::optional<int64_t> if_last_renewal = {};  // the znode's mzxid
  bool if_agent_is_gone = false;
};

// For a key that was restored as held: records its hold, or frees it if the session does not exist.
struct RepairHold {
  std::string key;
};

struct EndDelay {
  std::string path;
  int64_t mzxid = 0;  // of the znode that has been watched
};

struct LowerFences {
  std::string owner;  // a PlanContext::command_id
};

// Makes this agent's ZooKeeper session the owner of an ephemeral znode, unless that has other data.
struct ClaimEphemeral {
  std::string path;
  std::string data;
  bool may_create = false;
};

using Command = std::variant<PutKey, DeleteKey, DeleteKeys, PruneDirectories, CreateSession, RenewSession,
                             EndSession, RepairHold, EndDelay, KeyTxn, LowerFences, ClaimEphemeral>;

struct PlanContext {
  std::string agent;            // the name of this agent's ZooKeeper session
  std::string command_id = {};  // unique among all agents; without spaces
  // True if this agent first saw the znode with this mzxid at least so long ago.
  std::function<bool(const std::string& path, int64_t mzxid, int64_t period_ms)> has_lasted =
      [](const std::string&, int64_t, int64_t) { return false; };
  bool is_starving = false;  // a KeyTxn has had so many conflicts that it fences all keys
};

// The command has this result if its transaction commits, or if it has no writes.
enum class Verdict : uint8_t {
  done,
  refused,     // its condition does not hold
  no_session,  // the session does not exist, or has ended
  denied,      // an ACL hides a znode that it needs
  unfinished,  // plan the same command again, from new reads
  blocked,     // by a fence; plan it again later
  too_large,   // for one multi
};

// The verdict is void unless the transaction is complete afterwards. `result` gets that of a KeyTxn.
Verdict plan(const Command& command, const Layout& layout, const PlanContext& context, Transaction& txn,
             KeyTxnResult* result = nullptr);

}  // namespace paddock::agent
