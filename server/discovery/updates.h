// Updates from the loop thread to the catalog: copies of the znodes that have changed, and the state of the
// ensemble. Values.
#pragma once

#include <cstddef>
#include <cstdint>
#include <iterator>
#include <optional>
#include <string>
#include <vector>

#include "protocol/base/time.h"

namespace paddock::catalog {

// The base znode, a service's directory below it, or an instance below that.
struct NodeUpdate {
  std::string service = {};  // empty: the base znode
  std::string id = {};       // empty: a directory
  // The zxid of the change. In a snapshot, a zxid that is not older than the znode's last change; for a
  // directory that includes the removal of children.
  int64_t zxid = 0;
  bool exists = false;
  bool is_readable = false;  // by an anonymous client
  int64_t created_zxid = 0;
  std::string data = {};  // of a readable instance
  // It is one of the agents' copies (catalog_paths.h), or their directory. The `zxid` of such a directory is
  // not older than the last removal of a copy that was shown. A snapshot has the copies after the originals.
  bool is_copy = false;
  bool is_reserved = false;  // of a directory, as in protocol/services/name_owner.h
};

struct ServerAddress {
  std::string host;
  int32_t port = 0;
  bool is_dead = false;  // the leader has said so (voter_monitor.h)
  friend bool operator==(const ServerAddress&, const ServerAddress&) = default;
};

struct EnsembleInfo {
  std::optional<ServerAddress> leader;  // nothing while this server follows no leader
  std::vector<ServerAddress> voters;
  ServerAddress self = {};  // need not be a voter
  friend bool operator==(const EnsembleInfo&, const EnsembleInfo&) = default;
};

struct UpdateBatch {
  // If set, `nodes` begins with all znodes as of this zxid, which replace the catalog.
  std::optional<int64_t> snapshot_zxid;
  size_t snapshot_nodes = 0;
  std::vector<NodeUpdate> nodes;  // in the order of their transactions
  size_t bytes = 0;               // approximate memory of `nodes`, without a snapshot
  std::optional<EnsembleInfo> ensemble;
  // With this batch, the catalog has everything that was committed before Feed::start_read() was called.
  bool read_confirmed = false;
  // With this batch, the catalog has everything that was committed before this time. Its age counts from
  // here.
  std::optional<Instant> current_at;

  bool empty() const { return nodes.empty() && !ensemble && !read_confirmed && !current_at; }
  // Makes this batch equivalent to itself followed by `next`.
  void append(UpdateBatch next) {
    if (next.snapshot_zxid) {
      snapshot_zxid = next.snapshot_zxid;
      snapshot_nodes = next.snapshot_nodes;
      nodes.clear();
    }
    nodes.insert(nodes.end(), std::make_move_iterator(next.nodes.begin()),
                 std::make_move_iterator(next.nodes.end()));
    bytes += next.bytes;
    if (next.ensemble) ensemble = std::move(next.ensemble);
    read_confirmed |= next.read_confirmed;
    if (next.current_at) current_at = next.current_at;
  }
};

}  // namespace paddock::catalog
