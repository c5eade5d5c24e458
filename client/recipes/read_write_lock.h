// ReadWriteLock: many readers or one writer, first come first served. In one line with kazoo's ReadLock and
// WriteLock (Naming::kazoo), Curator's InterProcessReadWriteLock (Naming::curator), or both (Naming::bridge).
//
// With LockOptions::reentrant, a reader may read again, and a writer may read or write again. They get
// another handle of the node that they have, so a writer excludes everyone else until its last handle is
// released.
//
// A reader must release its lock before it asks to write. Otherwise it waits for itself, or gets
// bad_arguments with LockOptions::reentrant.
//
// A request first releases this object's lost handles (hold.h).
#pragma once

#include <string>

#include "client/recipes/lock.h"

namespace paddock::recipes {

class ReadWriteLock {
 public:
  ReadWriteLock(ClientPtr zk, std::string path, LockOptions options = LockOptions());

  Async<Outcome<Hold>> read(Limits limits = {});
  Async<Outcome<Hold>> write(Limits limits = {});
  // Do not wait for the lock. operation_timeout with Outcome::busy(): another contender is in the way.
  Async<Outcome<Hold>> try_read(Limits limits = {});
  Async<Outcome<Hold>> try_write(Limits limits = {});
  // The writer goes on as a reader, without letting another writer in between. `writer` is used up; on a
  // failure it is given back. unimplemented: the numbers of the directory have ended (naming.h), and no name
  // says any more that a reader stands where a writer stood.
  Async<Outcome<Hold>> downgrade(Hold writer);

  // For the blocking interface: see Lock::acquire_as. `claim` is read or write.
  Async<Outcome<Hold>> acquire_as(uint64_t caller, Claim claim, bool wait, Limits limits);
  Async<Outcome<Hold>> downgrade_as(uint64_t caller, Hold writer);

 private:
  Async<Outcome<Hold>> reenter(uint64_t caller, Claim claim, Async<Outcome<Hold>> attempt);

  const ClientPtr zk_;
  const std::string path_;
  const LockOptions options_;
  ReentrantHolds readers_;
  ReentrantHolds writers_;
  IssuedHolds issued_;
};

}  // namespace paddock::recipes
