// Preview: the plan of one undo, or the reason why there is none.
//
// A deletion is undone as by `paddock restore --missing --recreated`. A write is undone for its node alone.
//
// Threads: the worker makes it. From then on it is constant, and any thread may read it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "client/tree/deletion_start.h"
#include "client/tree/restore.h"
#include "server/console/undo_request.h"

namespace paddock::undo {

struct Preview {
  console::UndoTarget target;
  client::tree::ReadLimits limits;
  bool is_isolated = false;           // the server has paddock.isolation
  int64_t at = 0;                     // the zxid of the wanted state; 0: it was not found
  client::tree::DeletionStart start;  // if the history was searched for it
  client::tree::Restore restore;      // empty with an error
  size_t bytes = 0;                   // the memory of `restore`
  // With Failure::Cause::missing_parent, its path is the topmost missing ancestor.
  client::tree::Error error;
};

// Fills in a preview of which the first three members are set. It writes nothing. `now_ms`: since 1970.
void prepare_preview(client::tree::Session& session, int64_t now_ms, Preview& preview);

}  // namespace paddock::undo
