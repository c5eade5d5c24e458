// RootSetup: enables authentication with ServiceOptions::root_password, each time the keyspace is loaded.
// Without that password it does nothing.
//
// Owner: Authentication. Threads: the loop thread.
//
// Invariants
// 1. This server serves no client while authentication is disabled, until a quorum has confirmed that it was
//    enabled. After that, root may disable it.
// 2. It proposes only what an anonymous client could. So it replaces no stored password, any number of
//    servers may run it at once, and a leader of an earlier release understands it.
#pragma once

#include <functional>
#include <string>
#include <utility>

#include "server/etcd/auth/auth_store.h"
#include "server/etcd/extension.h"

namespace paddock::etcd {

class RootSetup {
 public:
  // Takes a request in the form of plan_auth_change().
  using Propose = std::function<void(Method, std::string, Completion)>;

  // The references must outlive it.
  RootSetup(ExtensionHost& host, const AuthStore& applied, Propose propose)
      : host_(host), applied_(applied), propose_(std::move(propose)) {}

  void loaded();
  // Call it after each change of `applied`.
  void changed();
  // Repeats a step that has failed.
  void tick();

 private:
  void check();
  void take_step();
  void propose(Method method, std::string request);
  void end_step(bool has_succeeded);

  ExtensionHost& host_;
  const AuthStore& applied_;
  Propose propose_;
  std::string password_hash_;
  bool is_pending_ = false;
  bool is_step_running_ = false;
  Instant next_attempt_;
};

}  // namespace paddock::etcd
