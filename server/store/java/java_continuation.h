// Data of a Java server beside ours: the operator went back to Apache ZooKeeper and comes again, or exported
// the data and never used them. Which of the two is to count is known only if one history continues the
// other: where the shorter one ends, both have the same zxid and the same content, by its digests. A higher
// number proves nothing.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "server/store/contract.h"
#include "server/store/directory/base.h"
#include "server/store/env.h"
#include "server/store/java/java_directory.h"
#include "znode/options.h"
#include "znode/state.h"

namespace paddock::store {

struct StoredHistory {
  std::function<Status(znode::State&)> load_checkpoint;
  const std::vector<Append>& behind;  // the log behind that
  Zxid last;
  Base base;
  std::string directory;  // of the store in dataDir
};

enum class JavaData {
  ahead,       // its history continues ours
  superseded,  // it equals ours, is empty, or is our export
  older,       // any other earlier state of ours, or a tree in snapshot.0: somebody may want it restored
  unrelated,   // neither history can be shown to continue the other
};

struct JavaComparison {
  JavaData data = JavaData::unrelated;
  std::string reason = {};  // why it is unrelated
};

// Files that were imported before are superseded. Changes nothing.
Result<JavaComparison> compare_java_data(Env& env, const JavaDirectories& from, const StoredHistory& own,
                                         const znode::Options& options);

}  // namespace paddock::store
