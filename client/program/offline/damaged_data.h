// The directories DATADIR/paddock/damaged-<n>, to which a member of an ensemble has moved files that it took
// for corrupt. The data may be usable all the same: an earlier version also quarantined leftover files, and
// an operator may have put a missing file back. Nothing is ever deleted.
#pragma once

#include <string>
#include <vector>

#include "client/program/offline/held_history.h"
#include "protocol/base/result.h"
#include "server/store/copy/live_copy.h"
#include "server/store/directory/layout.h"

namespace paddock::client::tools {

struct DamagedData {
  std::string name;                  // "damaged-1"
  store::StoreDirectories store;     // its directory, and the matching one in dataLogDir
  HeldHistory held;                  // its `trouble` says why no server could start on it
  bool has_corrupt_old_log = false;  // the checkpoint covers it
};

std::vector<std::string> names_damaged(const store::DataDirs& place);
// Opens the data as a server would, but changes nothing. The server may be running.
DamagedData examine_damaged(const store::DataDirs& place, const std::string& name);
// As bring_back(). The server keeps its id and its other quarantined data. Requires: `damaged` is usable.
Result<std::string> bring_back_damaged(const store::DataDirs& place, const DamagedData& damaged);

// recovery::accept_copy() for the data of a stopped server. A member that has quarantined the copy, and has
// not recovered since, gets it back.
Result<store::LiveCopy> accept_copy_at(const store::DataDirs& place);

}  // namespace paddock::client::tools
