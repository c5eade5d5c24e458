// The way back: what a stopped server stores, written as a Java server's version-2 directory: a snapshot of
// what is known to be committed, the log behind it, the epochs.
#pragma once

#include <string>

#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "server/store/env.h"
#include "server/store/store.h"
#include "znode/options.h"

namespace paddock::store {

struct JavaExport {
  Zxid snapshot;  // of the snapshot
  Zxid last;      // of the last transaction in the log behind it
  size_t nodes = 0;
  size_t oversized_bytes = 0;  // of the largest record that needs a higher jute.maxbuffer; 0: none does

  // Names the option that Apache ZooKeeper needs for this data; empty if it needs none. `max_buffer`: the
  // limit of this server, if it is known.
  std::string advice(size_t max_buffer = 0) const;
};

// Writes `target`/version-2, which must not exist but for a guard (java_guard.h); durable, and whole if a
// snapshot is there. In the source's own dataDir the log goes to its dataLogDir. A fault if the source is in
// use, was never used, or is damaged.
Result<JavaExport> export_to_java(Env& env, const StoreOptions& source, const znode::Options& options,
                                  const std::string& target);
// The same, from one Env to another: what is read may have to stay as it is.
Result<JavaExport> export_to_java(Env& source_env, const StoreOptions& source, const znode::Options& options,
                                  Env& target_env, const std::string& target);

}  // namespace paddock::store
