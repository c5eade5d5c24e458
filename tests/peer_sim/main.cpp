// The simulator of peer identity as a program.
#include <fmt/format.h>

#include <cstdint>
#include <ctime>
#include <map>
#include <string>

#include "tests/peer_sim/run.h"
#include "tests/sim/seed_arguments.h"

int main(int argc, char** argv) {
  using namespace paddock;
  sim::SeedArguments arguments;
  peer_sim::RunOptions options;
  arguments.parse(argc, argv, "Runs three voters and a second machine under one of their ids, seed by seed",
                  {{"unreachable-rival", &options.has_unreachable_rival,
                    "a documented exception: a larger id calls while its rival is unreachable"},
                   {"followed-clone", &options.has_followed_clone,
                    "a documented exception: a clone runs with paddock.followMovedPeers"}});
  options.live = arguments.live();
  options.tail = arguments.on_violation();
  uint64_t seeds = 0;
  uint64_t broken = 0;
  peer_sim::RunResult total;
  std::map<std::string, uint64_t> coverage;
  for (options.seed = arguments.first; options.seed <= arguments.last; ++options.seed) {
    const peer_sim::RunResult result = peer_sim::run(options);
    ++seeds;
    total.hash = (total.hash ^ result.hash) * 0x100000001b3ULL;
    total.virtual_ms += result.virtual_ms;
    total.commits += result.commits;
    for (const std::string& kind : result.coverage) ++coverage[kind];
    if (arguments.reports_each()) {
      fmt::print("seed {}: hash {:016x}, {} s, {} writes\n", options.seed, result.hash,
                 result.virtual_ms / 1000, result.commits);
    }
    if (!result.violation) continue;
    ++broken;
    fmt::print("seed {} breaks {}: {}\n", options.seed, result.violation->rule, result.violation->what);
    if (!arguments.keep_going) break;
  }
  fmt::print("runs with: {}\n", sim::coverage_text(coverage));
  fmt::print("summary seeds={} broken={} virtual_ms={} writes={} hash={:016x}\n", seeds, broken,
             total.virtual_ms, total.commits, total.hash);
  fmt::print("{:.1f} CPU seconds\n", static_cast<double>(std::clock()) / CLOCKS_PER_SEC);
  return broken > 0 ? 1 : 0;
}
