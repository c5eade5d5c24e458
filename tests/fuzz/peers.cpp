// Peers that lie: votes, links, packets of learners and of a leader, snapshots, in any order. A server may
// lose its role over them, but not its life.
#include "tests/fuzz/fuzz_target.h"
#include "tests/support/siege/besieged_server.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  paddock::siege::ByteSource script(paddock::fuzz::text_of(data, size));
  paddock::siege::BesiegedServer server(script);
  while (!script.empty()) server.step();
  paddock::fuzz::note(true);
  return 0;
}
