// The settings of the etcd service. The leader's quota and auto-compaction apply to the whole ensemble, so
// all servers should have the same values.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace paddock::etcd {

// Whom a TLS listener serves while etcd's users are disabled. If it trusts the CAs of the ZooKeeper clients,
// each of them could otherwise read and change every key.
struct CertificateRules {
  using Subjects = std::set<std::string, std::less<>>;
  enum class Admitted : uint8_t { everybody, all_but_readers, super_users };

  Admitted admitted = Admitted::everybody;
  std::string first_super_user{};  // empty: none
  // A reload replaces these.
  Subjects super_users{};
  Subjects readers{};
};

struct ServiceOptions {
  // Whether this server has an etcd port. A server without one still does a leader's work when it leads.
  bool enabled = false;
  std::string client_url;  // of this server, for MemberList: "http://host:2379"
  std::vector<std::string> further_client_urls{};
  std::string name{};  // of this server; empty: not configured
  // By server id, for the servers that have not announced a name.
  std::map<int64_t, std::string> member_names{};
  bool has_peer_tls = false;    // the scheme of the members' peer URLs is https
  std::string lone_peer_url{};  // of a member that has always been alone

  bool member_changes = false;  // serve the member API. Requires: zab::EngineOptions::member_changes
  size_t max_learners = 1;
  bool strict_reconfig_check = true;  // refuse to add a member while others are down or have not started

  int64_t quota_bytes = int64_t{2} << 30;  // 0: no quota
  // A compaction keeps the keys that were deleted at its revision, for watchers. Above this size the leader
  // frees them by compacting one revision further.
  int64_t max_kept_deletion_bytes = int64_t{1} << 20;
  size_t max_request_bytes = size_t{1536} << 10;
  // The values that the puts of one request may copy with ignore_value, unless max_request_bytes is more.
  size_t max_copied_bytes = size_t{8} << 20;
  size_t max_txn_ops = 128;
  // The keys that the range comparisons of a write may visit. The leader cannot evaluate a write in slices.
  int64_t max_compared_keys = 50'000;
  // Four limits of this size, however much memory is free: on the unanswered requests, the ranges being
  // sorted, the unsent responses, and the watchers if no memory limit is known.
  size_t max_pending_bytes = size_t{256} << 20;
  // Further large writes wait while so many bytes of them are on their way to the leader.
  size_t max_submitted_bytes = SIZE_MAX;

  // The history that auto-compaction keeps. 0 turns a rule off. With both, a revision is kept if either
  // rule keeps it.
  int64_t auto_compaction_ms = 0;
  int64_t auto_compaction_revisions = 0;

  // After a compaction has passed its revision, a read may pause for so long, and go on for so long.
  int64_t hold_stall_ms = 60'000;
  int64_t hold_limit_ms = 3'600'000;

  int64_t progress_interval_ms = 600'000;
  int64_t request_timeout_ms = 7'000;
  // Streams with `hasleader` end after this long without a leader. Other calls with it, and new streams, fail
  // after half as long, which is about when a member of etcd would notice that its leader is gone.
  int64_t no_leader_grace_ms = 3'000;

  // The Budget of long responses in one turn of the event loop. The other long jobs get multiples of it.
  int64_t slice_units = 4096;

  bool requires_certificates = false;    // the port does, so keys are hidden as with authentication
  int64_t max_auth_failures = 0;         // per minute and address, at the start; 0: no limit
  CertificateRules certificate_rules{};  // at the start
  int64_t token_ttl_ms = 300'000;
  int bcrypt_cost = 10;
  std::string root_password{};  // if it is set, authentication is enabled before a client is served
  // Returns that many bytes from a cryptographic generator. Only authentication needs it.
  std::function<std::string(size_t)> secure_random;
};

}  // namespace paddock::etcd
