// Whether two connections lead to one tree, though their servers are named otherwise: another member of the
// ensemble, a name instead of an address, a chroot.
#pragma once

#include <string>

#include "client/program/shell/connection.h"

namespace paddock::client::shell {

// Where a tree lies: a path as its connection sees it, and the chroot of that.
struct Seat {
  Connection& zk;
  std::string chroot;  // "" for none
  std::string path;

  std::string whole_path() const { return chroot + (path == "/" && !chroot.empty() ? "" : path); }
};

// One of the two lies at or below the other, on the same servers. Reads, unless both look the same; then it
// creates an ephemeral node beside them for a moment, for the data of a server may be a copy of another's.
bool overlap(const Seat& a, const Seat& b);

}  // namespace paddock::client::shell
