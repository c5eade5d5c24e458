// Barrier and DoubleBarrier, with the layout that kazoo and Curator share.
//
//   Barrier        <path> is there: everybody waits
//   DoubleBarrier  <path>/<guid> is a member, <path>/ready says that all have come
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "client/recipes/hold.h"
#include "client/recipes/naming.h"

namespace paddock::recipes {

class Barrier {
 public:
  Barrier(ClientPtr zk, std::string path);

  Async<Outcome<Nothing>> raise(Limits limits = {});
  Async<Outcome<Nothing>> lower(Limits limits = {});
  // Until there is no barrier.
  Async<Outcome<Nothing>> wait(Limits limits = {});

 private:
  const ClientPtr zk_;
  const std::string path_;
};

// Begins a common task when all `members` have come, and ends it when all have gone. One object is one
// member.
//
// The members may use one path for any number of rounds, with the same objects or new ones. A round lasts
// from the creation of `ready` until its last member has left. A further member that arrives meanwhile enters
// at once. With members that use kazoo or Curator, each round needs a new path.
//
// A member gives up its node when enter() or leave() fails, and when it is destroyed. If a round ends without
// a leave(), the first member of the next round deletes `ready`.
class DoubleBarrier {
 public:
  DoubleBarrier(ClientPtr zk, std::string path, int32_t members, std::string identifier = {},
                Parents parents = Parents::persistent);

  // session_expired: our session ended before all had come, so we are no member any more.
  Async<Outcome<Nothing>> enter(Limits limits = {});
  Async<Outcome<Nothing>> leave(Limits limits = {});

 private:
  struct Round;

  const ClientPtr zk_;
  const std::string path_;
  const size_t members_;
  const std::string identifier_;
  const Parents parents_;
  std::shared_ptr<Round> round_;  // the latest; null before the first call
};

}  // namespace paddock::recipes
