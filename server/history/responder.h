// Answers the queries that read the change history. Pure, except that the timeline reads files.
#pragma once

#include <string>

#include "protocol/base/result.h"
#include "server/history/query.h"
#include "server/history/reach.h"
#include "server/history/timeline.h"
#include "server/history/window.h"
#include "znode/options.h"

namespace paddock::history {

// So many queries may wait. HistoryStore answers a further one with throttled_op.
inline constexpr size_t kMostQueries = 1000;

// Returns the answer, or the query for the second round. Fails if the files cannot be read.
// Requires: the task is not `purge`.
Result<Response> respond(const Timeline& timeline, const Query& query, const znode::Options& options,
                         const Retention& retention = {}, const WindowLimits& limits = {});

// The encoded answer of a server that keeps no history.
std::string answer_without_history();

}  // namespace paddock::history
