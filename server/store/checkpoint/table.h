// A table of the checkpoint: an immutable file of entries, sorted by internal key (leveldb_format.h), in
// checksummed blocks. LevelDB's library encodes and decodes it, and all I/O goes through Env.
//
// Threads: a writer or a scan belongs to one thread. Any number of scans may share a table.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/result.h"
#include "server/store/checkpoint/leveldb_format.h"
#include "server/store/env.h"

namespace paddock::store {

struct Table {
  std::string path;
  ManifestTable listed;
  // Of all keys and values. The manifest lacks it, so the scan that loads the checkpoint sets it.
  uint64_t entry_bytes = 0;
  // The same table with the size of each value in place of the value, so that the search for garbage need not
  // decompress the file. Only the writer of a compressed table makes it. At most 1/32 of `entry_bytes`.
  std::string outline = {};
};
// A table's file stays on disk while a pointer to the table exists.
using Tables = std::vector<std::shared_ptr<Table>>;

enum class TableCompression : uint8_t {
  none,
  snappy,  // for the parts of the table that shrink to half or less
};

// The destructor removes the file of a table that is not finished. A crash leaves it, unlisted.
class TableWriter {
 public:
  // The first add() creates or overwrites the file.
  TableWriter(Env& env, std::string path, uint64_t number, TableCompression compression);
  ~TableWriter();

  // Requires: ascending order of internal keys.
  Status add(std::string_view key, uint64_t tag, std::string_view value);
  // Makes the content durable, but not the name. Null if nothing was added.
  Result<std::shared_ptr<Table>> finish();

 private:
  struct Impl;
  const std::unique_ptr<Impl> impl_;
};

// All entries of several tables, by key, and the newest entry of a key first.
//
// It keeps one file open. For each table that spans the current key, it holds the index and one block of
// 32 KiB. A larger value is in memory only while it is the current entry.
class TableScan {
 public:
  struct Entry {
    std::string_view key;
    std::string_view value;
    uint64_t tag = 0;
    size_t table = 0;        // index in the scanned tables
    bool is_newest = false;  // of the entries with this key
    size_t value_bytes = 0;

    bool has_value() const { return (tag & 1) != 0; }
    size_t bytes() const { return key.size() + value_bytes; }
  };

  enum class Values : uint8_t {
    needed,
    ignored,  // Entry::value is unspecified, and corruption of a file may go unnoticed
  };

  TableScan(Env& env, const Tables& tables, Values values = Values::needed);
  ~TableScan();

  // Valid until the next call. Null at the end, and after a fault.
  const Entry* next();
  // A fault names the file.
  const Status& status() const;

 private:
  struct Impl;
  const std::unique_ptr<Impl> impl_;
};

}  // namespace paddock::store
