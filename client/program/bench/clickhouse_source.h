// ClickHouseSource: the load of `--ops clickhouse`, modelled on the replicas of one ReplicatedMergeTree
// table.
//
// The table has four directories with `keys` children each: `log` and `queue` with sequential nodes, and
// `parts` and `blocks` with named ones. A write is a multi of five to ten operations. It replaces one child
// in each of two to four directories, and sets the node of its replica once or twice. A read lists one
// directory. Each connection is a replica. The values that it writes are text like that of the replication
// log, because a constant value would favour a server that compresses.
//
// Owner: the bench. Threads: the driver's.
//
// Invariants
// 1. The directories keep their size, however long the load runs.
// 2. No request fails, although no response is decoded and connections overtake each other. A connection
//    deletes only the named nodes that are its own. Sequence numbers are counted here, so the table must be
//    new, and `keys` must be at least the number of requests in flight.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "client/program/bench/frame_template.h"
#include "client/program/bench/options.h"
#include "client/program/bench/request_source.h"
#include "protocol/base/random.h"
#include "protocol/client/multi.h"

namespace paddock::client::bench {

class ClickHouseSource final : public RequestSource {
 public:
  // `table` is the path of a node that does not exist yet.
  ClickHouseSource(const BenchOptions& options, const std::string& table, uint64_t seed);

  // The nodes with the numbers from 0 to `count` - 1.
  struct Nodes {
    PathPattern pattern;
    int64_t count = 0;
  };
  // What the load expects at its start, parents first.
  std::vector<Nodes> initial_nodes() const;
  // The paths of all nodes once every request has succeeded, by depth: the deepest first.
  std::array<std::vector<std::string>, 3> remaining_paths() const;

  bool append(std::string& out, int32_t xid, size_t connection) override;
  ErrorCode error_in(std::string_view body) const override;

 private:
  // The numbers from `oldest` to before `next`, in steps of the directory's count of windows.
  struct Window {
    int64_t oldest = 0;
    int64_t next = 0;
  };
  struct Directory {
    std::string path;
    PathPattern children;
    bool is_sequential = false;
    std::vector<Window> windows = {};  // one if it is sequential, and otherwise one for each connection
    // The operations of the multi at hand refer to these.
    std::string created = {};
    std::string deleted = {};
  };

  std::string_view next_value();
  void add_replacement(Directory& directory, size_t connection);
  void write_multi(jute::Writer& writer, size_t connection);

  const std::string table_;
  const size_t value_bytes_;
  const std::string text_;  // each value is a piece of it
  size_t text_offset_ = 0;
  const int64_t keys_;
  const int64_t connections_;
  const uint64_t list_percent_;
  const PathPattern replicas_;
  std::array<Directory, 4> directories_;
  std::vector<MultiOp> ops_;
  Random random_;
};

}  // namespace paddock::client::bench
