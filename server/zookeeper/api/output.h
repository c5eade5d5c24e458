// The work that the ZooKeeper front end returns to its host.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "protocol/base/ids.h"
#include "server/history/query.h"
#include "server/replica/api/admin_request.h"
#include "server/zookeeper/api/remark.h"
#include "znode/shared_bytes.h"

namespace paddock::zookeeper {

// Bytes for a client, in order.
struct ClientOutput {
  ConnectionId connection;
  std::string bytes;        // whole frames, with their lengths, except for `shared`
  bool close = false;       // after the bytes are flushed
  size_t event_bytes = 0;   // the part of `bytes` that the client has not requested
  int32_t valid_ms = 0;     // the bytes must not be written later than this after take_output(); 0: no limit
  bool is_partial = false;  // the next piece of a stream waits for Service::client_has_room()
  znode::SharedParts shared = {};
  bool reset = false;  // with `close`: discard all output that cannot leave at once, also in the kernel

  // Copies the shared parts into `bytes`, for a receiver that has no socket.
  void flatten() {
    if (shared.empty()) return;
    std::string whole;
    size_t taken = 0;
    for (const auto& [offset, part] : std::exchange(shared, {})) {
      whole.append(bytes, taken, offset - taken).append(part.view());
      taken = offset;
    }
    bytes = std::move(whole.append(bytes, taken));
  }
};

struct Output {
  std::vector<ClientOutput> clients;  // at most one per connection
  std::vector<Remark> remarks;
  std::vector<history::Query> questions;              // to be answered after HostWork::history is written
  std::vector<replica::AdminRequest> admin_requests;  // each waits for Service::admin_reply()
};

// A client whose connection is to be closed for maintenance, unless it has just sent a request.
struct Departure {
  ConnectionId connection;
  bool is_cut_short = false;  // close it even then, because it never pauses
};

}  // namespace paddock::zookeeper
