// `paddock bench`: pipelined load over the client protocol against any ZooKeeper-compatible server. One
// thread, prebuilt requests, replies scanned for their header only, because it shares the machine with the
// server.
#pragma once

#include "client/program/bench/options.h"
#include "client/program/bench/report.h"
#include "protocol/base/result.h"

namespace paddock::client::bench {

// Prepares keys and nodes, warms up, measures, cleans up. A fault: a server was unreachable, the connection
// was lost, or the nodes could not be prepared. A rejected login has the error number EACCES.
Result<Report> run_bench(const BenchOptions& options);

}  // namespace paddock::client::bench
