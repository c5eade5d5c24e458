// RangeReader: reads one range at a fixed position, in slices. It makes two passes: the first measures the
// result, because a gRPC message begins with its size, and the second encodes it piece by piece. It holds no
// values. A sort by anything but the key takes 24 bytes for each key of the result.
//
// Every call requires the same index, intact at the reader's position.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/etcd/messages.h"
#include "server/etcd/budget.h"
#include "server/etcd/index.h"

namespace paddock::etcd {

class RangeReader {
 public:
  // The views of `request` must outlive the reader; its revision is ignored. Each KeyValue is written as
  // the field with the number `field`.
  RangeReader(const RangeRequest& request, Position at, uint32_t field);

  // Returns true when the figures below are known.
  bool measure(const Index& index, Budget& budget);
  size_t size() const { return size_; }
  int64_t count() const { return count_; }
  bool has_more() const { return has_more_; }
  size_t sort_bytes() const { return entries_.capacity() * sizeof(Entry); }

  // Appends KeyValues until `out` has at least `limit` bytes. Returns true when all are written.
  // With `cuts`, it stops at the limit even inside a KeyValue.
  bool write(const Index& index, std::string& out, size_t limit, Budget& budget, bool cuts = false);
  // The rest of a KeyValue that was cut, or 0.
  size_t cut_bytes() const { return cut_bytes_; }
  // No KeyValue remains, except for the rest of one that was cut.
  bool has_begun_all() const { return written_ + (cut_bytes_ > 0 ? 1 : 0) == selected_; }

 private:
  enum class Phase : uint8_t { select, count, sort, measured };
  struct Entry {
    int64_t rank;      // what the result is sorted by; for a value, its offset and size
    const Key* key;    // not its data, which moves when the sweep is delayed
    uint32_t ordinal;  // in key order, which breaks ties
  };

  bool is_sorted() const { return request_.sort_target != SortTarget::key; }
  std::string_view encoded_of(const Entry& entry) const { return entry.key->at(at_)->encoded(); }
  bool passes_filters(const Version& version) const;
  bool precedes(const Entry& a, const Entry& b) const;
  KeyValue without_value(std::string_view encoded) const;
  size_t size_of(std::string_view encoded) const;
  void append(std::string& out, std::string_view encoded) const;
  bool append_part(std::string& out, std::string_view encoded, size_t max_bytes);
  KeyRange rest(bool descending) const;
  template <class Visit>
  bool scan(const Index& index, Budget& budget, Visit visit);
  void select(const Index& index, Budget& budget);
  void add_entry(const Key& key, const Version& version);
  void sort(Budget& budget);
  void enter(Phase phase);

  RangeRequest request_;
  Position at_;
  uint32_t field_;
  Phase phase_;
  std::string resume_;  // where the current pass goes on; empty at its start
  int64_t count_ = 0;
  int64_t selected_ = 0;
  int64_t written_ = 0;
  size_t cut_bytes_ = 0;
  size_t size_ = 0;
  bool has_more_ = false;
  std::vector<Entry> entries_;  // a heap with the last entry on top; in order from `unsorted_` on
  size_t unsorted_ = 0;
};

}  // namespace paddock::etcd
