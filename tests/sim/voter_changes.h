// The changes that a voter-change run can make to the server.N lines.
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "protocol/base/random.h"
#include "tests/sim/ensemble.h"

namespace paddock::sim {

using ServerIds = std::vector<int64_t>;

// The server.N lines of one file. A single line means a standalone server.
struct ServerLines {
  ServerIds voters;
  ServerIds observers = {};

  ServerIds members() const {
    ServerIds all = voters;
    all.insert(all.end(), observers.begin(), observers.end());
    return all;
  }
  bool lists(int64_t id) const { return std::ranges::count(members(), id) > 0; }
  zab::Membership membership() const {
    zab::Membership result;
    for (const int64_t id : members()) result.members[ServerId{id}] = member_of(ServerId{id});
    for (const int64_t id : observers) result.members[ServerId{id}].observer = true;
    return result;
  }
};

struct VoterChange {
  const char* name;
  uint64_t weight;
  std::vector<ServerLines> files;  // in the order of the edits; only one: the faults strike the first start
  bool may_wipe = true;
  ServerIds absent = {};   // these never run, and the others must manage without them
  ServerIds servers = {};  // all that any file lists
};

// The ids are drawn too. They are below kFirstClient, and half of the changes have a server 0.
VoterChange draw_voter_change(Random& random);

}  // namespace paddock::sim
