// The mark identifies the state that a checkpoint holds. It is stored with the keys and values of
// znode/checkpoint/delta.h, and sorts before all of them:
//
//   "!applied"  u32 version | i64 applied | u64 tree, system, acl, session checksum | u64 XXH3-64 of all
//   before
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "protocol/base/result.h"
#include "server/store/checkpoint/table.h"
#include "znode/checkpoint/delta.h"

namespace paddock::store {

inline constexpr std::string_view kMarkKey = "!applied";

struct Mark {
  Zxid applied;
  znode::StateChecksum checksum;
};

std::string encode_mark(const Mark& mark);
// `directory` is for the fault's message.
Result<Mark> decode_mark(const std::string& directory, std::string_view bytes);

// Reads every block of some tables, recomputes the checksums of the state that they hold, and compares these
// with the newest mark. It may pause between entries. One thread uses it, and the tables must outlive it.
class TableVerifier {
 public:
  using Visit = std::function<void(const TableScan::Entry&)>;

  // `visit`, if set, receives each well-formed node and session of that state.
  TableVerifier(Env& env, std::string directory, const Tables& tables, Visit visit);

  // Reads entries of about `bytes` in all. True: the tables are verified. That and a fault end its use.
  Result<bool> advance(size_t bytes);

 private:
  const std::string directory_;
  const Tables& tables_;
  const Visit visit_;
  TableScan scan_;
  std::string mark_bytes_;
  znode::StateChecksum sums_;
};

// The same without a pause.
Status verify_tables(Env& env, const std::string& directory, const Tables& tables,
                     const TableVerifier::Visit& visit = {});

}  // namespace paddock::store
