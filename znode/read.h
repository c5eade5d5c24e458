// Requests that are answered from the local tree. Registers watches in the same call, so an event always
// precedes any reply that shows the change.
#pragma once

#include <cstddef>
#include <limits>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "protocol/base/error_code.h"
#include "protocol/base/ids.h"
#include "protocol/client/opcode.h"
#include "protocol/jute/writer.h"
#include "znode/reads/child_lists.h"
#include "znode/state.h"
#include "znode/watches/watches.h"

namespace paddock::znode {

// The watches of a setWatches whose events its connection may not get yet, by event and path. The value is
// the last zxid that the client has seen, or -1 if the node is known to have changed.
using WithheldEvents = std::map<std::pair<client::EventType, std::string>, int64_t>;

struct ReadRequest {
  ConnectionId connection;
  SessionId session;
  client::OpCode type = client::OpCode::error;
  std::string_view body;  // the request's record, undecoded
  const Identities* identities = nullptr;
  ChildLists* lists = nullptr;                            // null: each is encoded anew
  size_t max_bytes = std::numeric_limits<size_t>::max();  // a multiRead ends when it has appended more
  WithheldEvents* withheld = nullptr;                     // null: such events are dropped
  // A multiRead with more operations, or more bytes of values and child names, gets BADARGUMENTS. 0 or less:
  // no limit.
  int64_t max_operations = 0;
  int64_t max_payload = 0;
  // Receives the large values and cached lists that the body omits. Null: they are copied.
  SharedOutput* shared = nullptr;
  const OutdatedBytes* outdated = nullptr;  // required with `shared`
};

// Appends the reply's body (nothing where it is a header only) and returns the header's err. On an error the
// body is empty, but for multiRead's odd case (docs/protocol/client.md 8.1).
// setWatches hands its catch-up events to `sink` before it returns; all other requests leave `sink` alone.
// Requires: kind_of(type) == OpKind::read, type != ping.
ErrorCode read(const State& state, Watches& watches, const ReadRequest& request, jute::Writer& body,
               WatchSink& sink);

// After a login or a change of a gate: hands `sink` the withheld events that the connection may now receive.
// It examines only the paths that begin with `prefix`, and ignores the request's type and body.
// Requires: request.identities and request.withheld are set.
void release_withheld(const State& state, Watches& watches, const ReadRequest& request,
                      std::string_view prefix, WatchSink& sink);

}  // namespace paddock::znode
