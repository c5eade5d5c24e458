// MultiLock: acquires all of several Locks or none. It takes them in the order of their paths, so two
// programs that list them differently cannot deadlock. With LockOptions::reentrant, a holder of all the locks
// that asks again gets new handles at once.
//
// The result is lost as soon as one of its locks is. A request first releases all locks of this object's lost
// results, so stop the work before you ask again, and give each coroutine its own MultiLock. If a lock is
// lost while the request waits for a later one, the request starts again.
//
// Errors: lost connections are retried, and so are expired sessions with ClientOptions::renew_sessions. A
// wait ends with operation_timeout at a limit, with session_expired when the client has ended, or with the
// server's error, such as no_auth. A failed request leaves no node behind.
//
// Thread rule: the client's executor. The object must outlive its coroutines, but not its handles.
#pragma once

#include <stop_token>
#include <string>
#include <vector>

#include "client/recipes/lock.h"

namespace paddock::recipes {

class MultiLock {
 public:
  // What holds all of them. Lost as soon as one of them is lost.
  struct Holds {
    using IsLockHandle = void;

    std::vector<Hold> all;  // in the order of the paths
    bool is_lost() const;
  };

  MultiLock(ClientPtr zk, std::vector<std::string> paths, LockOptions options = LockOptions());

  // All or none; the limits are those of the whole.
  Async<Outcome<Holds>> acquire(Limits limits = {});
  // Does not wait for a lock. operation_timeout with Outcome::busy(): another contender has one of them.
  Async<Outcome<Holds>> try_acquire(Limits limits = {});

  // For the blocking interface: see Lock::acquire_as.
  Async<Outcome<Holds>> acquire_as(uint64_t caller, bool wait, Limits limits);

 private:
  Async<Outcome<Holds>> take_each(bool wait, Limits limits);

  const ClientPtr zk_;
  std::vector<std::string> paths_;
  const LockOptions options_;
  ReentrantHolds held_;
  IssuedHolds issued_;
};

}  // namespace paddock::recipes
