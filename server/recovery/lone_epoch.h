// The epoch with which a forced recovery or an offline restore begins. Only one server has it, so the others
// start empty and copy that server. Pure.
#pragma once

#include <cstdint>
#include <string>

#include "protocol/base/ids.h"
#include "protocol/base/time.h"
#include "server/etcd/layout.h"
#include "server/zab/identity/lineage.h"
#include "znode/state.h"

namespace paddock::recovery {

// The lost servers may have begun epochs that this data has never seen. If it used their numbers again, one
// zxid, and so one stream position or fencing token, would stand for two transactions.
inline constexpr uint32_t kSkippedEpochs = 1000;
// A second recovery from the same data must also pass the zxids of the first. Epochs are too few to grow in
// proportion to the data's age: this adds about 9,000 for a day, and 180,000 for a year.
uint32_t epochs_to_skip(int64_t age_ms);

// The encoded `lineage`, followed by the epoch of `mark`, in which its server is standalone.
std::string lone_lineage(const zab::Lineage& lineage, const zab::EpochMark& mark);

// The encoded transaction that gives `state` this header.
std::string header_txn(const znode::State& state, const etcd::Header& header, Zxid zxid, WallTime now);
// An encoded transaction that changes nothing.
std::string empty_txn(Zxid zxid, WallTime now);

}  // namespace paddock::recovery
