// Changes to the store of a stopped server that a recovery needs: the start of an epoch that only this server
// has, and the transaction that raises etcd's revision in it.
//
// The raised revision is part of the log before the server can form a quorum by itself. So no server ever
// serves the old revision, whichever version it runs, and the other servers copy the new one with the rest.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "client/tools/history_files.h"
#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "server/etcd/layout.h"
#include "server/zab/history/lineage.h"
#include "znode/state.h"

namespace paddock::client::tools {

// The lost servers may have begun epochs that this data has never seen. If it used their numbers again, one
// zxid, and so one stream position or fencing token, would stand for two transactions.
inline constexpr uint32_t kSkippedEpochs = 1000;

// The server's settings are not known here.
znode::Options options_for_any_tree();

// `lineage`, followed by a new epoch after the transaction `last`, in which its server stands alone.
zab::Lineage lone_lineage(const zab::Lineage& lineage, uint32_t epoch, Zxid last);

// The encoded transaction that gives `state` this header.
std::string header_txn(const znode::State& state, const etcd::Header& header, Zxid zxid);

// Raises the revision of the data in the subdirectory `name`, as etcd::recovered_header() describes, and
// makes its server the only one that has served it. Returns the new revision. Nothing: there is no keyspace,
// and the data is unchanged. It locks the directories itself. After a crash it can be repeated.
Result<std::optional<int64_t>> raise_stored_revision(const ServerPlace& place, const std::string& name,
                                                     int64_t seen, int64_t extra);

// If root runs the command, gives the server's files to the owner of its dataDir, so that the server can
// write them. Errors are ignored: the server reports a file that it cannot use.
void give_to_owner(const ServerPlace& place, const std::string& name = "paddock");

}  // namespace paddock::client::tools
