// Decides what a start does with its directories. Pure. The first row that applies wins.
//
// A store is "complete" if dataDir has FORMAT, which a first start, an import and a restore write last. A
// complete store must have all its files. Any other must hold nothing that the server has acknowledged.
//
//   The survey finds                                          Standalone server    Member
//   --------------------------------------------------------  -------------------  -------------------
//   a missing directory, with datadir.autocreate=false        refuse               refuse
//   no data, except in an etcd member's directory `member`    refuse               refuse
//   an invalid or later FORMAT                                refuse               refuse
//   RESTORING in an incomplete store                          refuse               refuse
//   two complete directories of different stores              refuse               refuse
//   writes of ZooKeeper after the import                      refuse               refuse
//   the log in dataDir, and none in dataLogDir                refuse               refuse
//   guard files beside IMPORTING or stale ZooKeeper files     discard_leftovers    discard_leftovers
//   IMPORTING in a complete store, with an unchanged source   finish_import        finish_import
//   ZooKeeper's snapshots or logs in the wrong directory      refuse               refuse
//   ZooKeeper's data and an incomplete store that was used    refuse               refuse
//   ZooKeeper's data and any other incomplete store           import               import
//   no store, but imported files on the volume version-2      refuse               (next rows)
//   an I/O error                                              refuse               refuse
//   corruption beside RESTORING or ZooKeeper's data           refuse               refuse
//   no log for the store, or no store for a used log          refuse               await_disk
//     the same, once a leader has offered its data            -                    quarantine
//   other corruption, which includes a missing file           refuse               quarantine
//   ZooKeeper's data that continues the store                 import_later_data    import_later_data
//   DAMAGE, and no epoch since                                refuse               (next rows)
//   DATA_SEEN, and no epoch or import since                   refuse               (next rows)
//   a member's original data, and no reconfiguration          refuse               (next rows)
//   ZooKeeper's data that the store supersedes                open_and_retire      open_and_retire
//   other data of ZooKeeper                                   refuse               refuse
//   original standalone data with only closed sessions        (next row)           start_over
//   a complete store                                          open                 open
//   anything else                                             create               create
//
// Checksums and the comparison with ZooKeeper's data need the loaded store. After `open` or `create`, the
// caller therefore adds its findings to the survey and asks again. After any other action, it surveys again.
// Before it loads a copy of a running server, it repairs that copy (copy/live_copy.h).
#pragma once

#include <cstdint>

#include "protocol/base/result.h"
#include "server/store/directory/survey.h"

namespace paddock::store {

struct StartIntent {
  bool is_member = false;  // other voters can replace this server's data
  bool autocreates_directories = true;
  // A tool opens the store. It neither quarantines nor replaces data, and its faults carry no advice.
  bool is_tool = false;
  bool replaces_missing_disk = false;  // a leader has offered its data
};

struct StartPlan {
  enum class Action : uint8_t {
    refuse,
    create,
    open,
    open_and_retire,  // and rename version-2
    import,
    import_later_data,
    finish_import,
    discard_leftovers,
    await_disk,  // it may not be mounted yet, so change nothing and do not vote
    quarantine,  // and then recover from a leader
    start_over,  // quarantine, and then continue as a wiped server
  };

  Action action = Action::refuse;
  Fault reason = {};  // of `refuse`, `await_disk` and `quarantine`
};

// The content of DAMAGE during `start_over`, so that a start after a crash does not take it for a loss.
inline constexpr std::string_view kOnlySessions =
    "the data is that of a standalone server, whose clients only opened and closed sessions";

StartPlan plan_start(const Survey& survey, const StartIntent& intent);

// The reason of `await_disk`, also after it has become the fault of a start.
inline bool is_missing_disk(const Fault& fault) {
  return fault.kind == FaultKind::other && fault.error_number == ENOMEDIUM;
}

// The refusal of a member's data in a standalone server.
inline bool lacks_other_voters(const Fault& fault) {
  return fault.kind == FaultKind::other && fault.error_number == ENOLINK;
}

// The fault for an incomplete store that nevertheless holds `what`.
Fault lost_format(const StoreDirectories& store, std::string_view what);

}  // namespace paddock::store
