// BoltFile: read-only access to the top-level buckets of a bbolt database, the file format of etcd's store.
//
// The file is untrusted. Every offset is checked, and no page is read twice, so time is linear in the size of
// the file. Memory is one page, with its overflow pages, for each level of a tree.
//
// Threads: one. It performs no I/O itself. After a fault the object must not be used again.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/result.h"

namespace paddock::etcd_snapshot {

// Returns exactly `size` bytes. It is only asked for bytes within the file.
using ReadAt = std::function<Result<std::string>(uint64_t offset, size_t size)>;

class BoltFile {
 public:
  // The views are valid during the call. A fault ends the scan.
  using Visitor = std::function<Status(std::string_view key, std::string_view value)>;

  static constexpr size_t kSignatureBytes = 20;
  // Whether a file that begins with `head` is a bbolt database.
  static bool has_signature(std::string_view head);

  // Reads the meta pages and the list of buckets from the first `size` bytes of a file.
  static Result<BoltFile> open(ReadAt read, uint64_t size);

  bool has_bucket(std::string_view name) const { return buckets_.contains(name); }
  // Visits the entries in the order of their keys. A missing bucket is empty. Each bucket can be scanned
  // once.
  Status scan(std::string_view bucket, const Visitor& visit);

 private:
  struct Scan {
    const Visitor& visit;
    bool holds_buckets = false;
    std::optional<std::string> last_key = {};
  };

  explicit BoltFile(ReadAt read) : read_(std::move(read)) {}

  Result<std::string> read_page(uint64_t id);
  Status scan_page(uint64_t id, int depth, Scan& scan);
  static Status scan_leaf(std::string_view page, Scan& scan);

  ReadAt read_;
  uint64_t page_size_ = 0;
  std::vector<bool> is_read_;                                // by page
  std::map<std::string, std::string, std::less<>> buckets_;  // the header of each, and its inline page
};

}  // namespace paddock::etcd_snapshot
