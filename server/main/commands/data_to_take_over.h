// Tells what a first start would take over from Apache ZooKeeper, for operators who ask before they stop it.
#pragma once

#include <string>

#include "protocol/base/result.h"
#include "server/store/store.h"
#include "znode/options.h"

namespace paddock {

// One line, with the space that it takes and the space that there is; empty if there is nothing to take over.
// A fault where a start would refuse the files as they lie. Changes nothing, and loads data only if both
// programs have some. The line reports files that this user cannot read; they are no fault.
Result<std::string> data_to_take_over(const store::StoreOptions& options, const znode::Options& tree);

}  // namespace paddock
