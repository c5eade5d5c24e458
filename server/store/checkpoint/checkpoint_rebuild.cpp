#include "server/store/checkpoint/checkpoint_rebuild.h"

#include <algorithm>

namespace paddock::store {

CheckpointRebuild::~CheckpointRebuild() {
  for (const std::shared_ptr<Table>& part : parts_) (void)env_.remove(part->path);
}

Status CheckpointRebuild::add(znode::Delta part) {
  const auto table = tables_.write_oldest_table(std::move(part));
  if (!table.ok()) return table.fault();
  if (*table) parts_.push_back(*table);
  return ok_status();
}

Status CheckpointRebuild::verify(Env& reader) const {
  Tables rebuilt = parts_;
  for (const std::shared_ptr<Table>& table : tables_.version().tables) {
    if (std::ranges::count(corrupt_, table) == 0) rebuilt.push_back(table);
  }
  return verify_tables(reader, tables_.directory(), rebuilt);
}

// The parts stay after a fault too, because the manifest may already list them.
Status CheckpointRebuild::commit() {
  const Status done = tables_.finish_rebuild(std::exchange(corrupt_, {}), std::exchange(parts_, {}));
  return done.ok() ? tables_.remove_replaced() : done;
}

}  // namespace paddock::store
