// The messages that `paddock etcd import` sends to a server, and that server to its leader. Pure.
//
// An import is a `begin`, any number of `records`, and a `commit`. The leader keeps the progress in memory,
// so after a leader change the command starts again with a new id. The messages are jute records whose
// buffers point into the bytes that they were decoded from.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "protocol/base/result.h"
#include "protocol/jute/types.h"

namespace paddock::etcd_snapshot {

// The command of a client::ServerQuestion whose parameters are an ImportFragment.
inline constexpr std::string_view kImportCommand = "etcd_import";
// Half of what Paddock can store, so that the revision can still grow.
inline constexpr int64_t kMaxImportedRevision = int64_t{1} << 46;
// The changes of one revision that a server accepts.
inline constexpr int64_t kMaxImportedChanges = int64_t{1} << 16;

struct Record {
  enum Kind : int32_t { put, deletion, lease, user, role };
  int32_t kind = put;
  int64_t revision = 0;  // of a put or a deletion
  int64_t sub = 0;       // its position within the revision
  jute::Buffer bytes;    // records.h
};

// The content of a snapshot besides its records.
struct Manifest {
  int64_t revision = 1;
  int64_t compacted = 0;  // 0: never
  bool auth_enabled = false;
  int64_t auth_revision = 0;
  int64_t records = 0;
  int64_t bytes = 0;  // of all records
};

struct ImportRequest {
  enum Step : int32_t { status, begin, add, commit };
  int32_t step = status;
  int64_t id = 0;  // random, and new for each attempt
  Manifest manifest = {};
  jute::Vector<Record> records = {};  // of `add`
};

// A part of an encoded ImportRequest, which may exceed the limit of the client port. The server executes the
// request when it has the last part.
struct ImportFragment {
  int64_t offset = 0;
  bool is_last = true;
  jute::Buffer bytes;
};

// The response to each fragment. The fields after `message` are set for the step `status`.
struct ImportReply {
  enum Outcome : int32_t { ok, refused, denied, interrupted };  // interrupted: a new attempt may succeed
  int32_t outcome = ok;
  jute::Text message = "";
  int64_t last_import = 0;  // the id of the import that the keyspace comes from, or 0
  int64_t revision = 0;     // of the keyspace
  int64_t leases = 0;
  int64_t max_record_bytes = 0;
  int64_t max_fragment_bytes = 0;
};

// The manifest with the revisions that take effect in a keyspace that is at `revision`. If clients have seen
// earlier changes there, no revision may go back, and their watchers must be told to read everything again.
Manifest adjusted(Manifest manifest, int64_t revision);

// Checks one record by itself. The fault completes the sentence "the snapshot is damaged: ...".
Status check_record(const Record& record);

}  // namespace paddock::etcd_snapshot
