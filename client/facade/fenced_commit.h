// The transaction behind every write of a Connection. Thread rule: any thread except the client's.
#pragma once

#include <paddock/paddock.h>

#include <cstddef>
#include <optional>
#include <vector>

#include "client/facade/call.h"

namespace paddock::facade {

// Every write is a transaction that first checks the nodes of the call's locks. No later holder has the same
// node, so a write that was delayed until the lock has passed on is rejected. `blamed` gets the index of the
// operation that has failed, if there is one.
Expected<> commit_fenced(const Call& call, const std::vector<WriteOp>& operations,
                         std::optional<size_t>* blamed = nullptr);

}  // namespace paddock::facade
