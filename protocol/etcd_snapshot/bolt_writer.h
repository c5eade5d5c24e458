// BoltWriter: writes a bbolt database with top-level buckets from front to back, so that it can be streamed.
//
// A page follows its children, and the list of buckets is the last page. The file begins with its size, so
// the same calls are made twice: first on a writer that only measures, and then on one that knows the size.
// Memory is one leaf, and one branch for each level of a tree.
//
// Threads: one. It performs no I/O.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace paddock::etcd_snapshot {

class BoltWriter {
 public:
  // A writer that only measures.
  BoltWriter() = default;
  // Appends the file to `out`, which must outlive it. The caller may remove bytes from `out` at any time.
  // `size`: what finish() returned after the same calls on a measuring writer.
  BoltWriter(uint64_t size, std::string& out);

  // Adds an entry to the bucket that the next end_bucket() names. Requires: `key` is above the previous one.
  void add(std::string_view key, std::string_view value);
  // Buckets may come in any order, each once. Requires: together the names take less than 3 KiB.
  void end_bucket(std::string_view name);
  // Returns the size of the file.
  uint64_t finish();

 private:
  struct Element {
    size_t key_size = 0;
    size_t value_size = 0;
  };
  struct Child {
    std::string first_key;
    uint64_t page = 0;
  };

  size_t leaf_bytes() const;
  Child write_leaf(uint64_t flags);
  Child write_branch(size_t level, size_t count);
  void add_child(size_t level, Child child);
  uint64_t begin_page(uint64_t type, size_t elements, size_t bytes);
  void end_page(size_t bytes);

  std::string* out_ = nullptr;  // null while measuring
  uint64_t next_page_ = 3;      // after the two meta pages and the list of free pages

  // The leaf that is being filled.
  std::vector<Element> elements_;
  std::string first_key_;
  std::string content_;  // empty while measuring
  size_t content_bytes_ = 0;

  std::vector<std::vector<Child>> levels_;  // the pages that have no parent yet; leaves first
  std::map<std::string, uint64_t> roots_;   // by bucket
};

}  // namespace paddock::etcd_snapshot
