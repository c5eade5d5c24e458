// The znodes in which the records of an etcd snapshot are stored. Pure.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "protocol/base/result.h"
#include "protocol/base/time.h"
#include "protocol/etcd_snapshot/snapshot_reader.h"
#include "server/etcd/layout.h"
#include "znode/state.h"

namespace paddock::etcd {

using CreateNode = std::function<void(std::string path, std::string data)>;

// Creates the record's node, after its bucket if that is new. `last_change` begins at 0. Returns false, and
// creates nothing, if the record is malformed or out of order.
bool import_record(const etcd_snapshot::Record& record, const Paths& paths, Position& last_change,
                   const CreateNode& create);

struct ImportSource {
  etcd_snapshot::Manifest manifest;
  std::function<Status(const etcd_snapshot::RecordVisitor&)> scan;
  WallTime time;             // of the nodes
  std::string token_secret;  // empty: the first login creates it
};

// A state that holds only the snapshot's keyspace, with zxids in epoch 1. Members that restore one snapshot
// independently rely on equal sources giving equal states.
Result<std::unique_ptr<znode::State>> imported_state(const ImportSource& source,
                                                     const znode::Options& options);

}  // namespace paddock::etcd
