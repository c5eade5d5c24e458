// ViewChecker: checks what the clients of an operator run see of one keyspace. Each write adds a unique item,
// and each read returns all items. A position is a zxid or an etcd revision.
//
// A restore, an import or a forced recovery starts a new era with known contents. It takes effect between
// begin_era() and confirm_era(), possibly several times.
//   H6  a read returns the contents of one era and its acknowledged writes: never a part, and never a mix
//   H7  positions never go back, and one position never stands for two contents
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <vector>

namespace paddock::sim {

using Item = uint64_t;
using Items = std::set<Item>;

class ViewChecker {
 public:
  // What clients knew when a request was sent.
  struct Start {
    uint64_t time = 0;
    int64_t position = 0;
  };

  // `unit`: "zxid" or "revision".
  explicit ViewChecker(const char* unit) : unit_(unit) {}

  Start start() { return {++time_, position_}; }
  // An item that no client writes.
  Item new_item() { return ++time_; }
  Item begin_write();
  void acknowledged(Item item, int64_t position);
  // A read that may be stale passes the `start` of an earlier linearizable read on the same server.
  void read(const Start& start, const Items& items, int64_t position);

  void begin_era(Items contents) { eras_.push_back({std::move(contents), ++time_, kNever}); }
  void confirm_era() { eras_.back().confirmed = ++time_; }

 private:
  static constexpr uint64_t kNever = UINT64_MAX;
  struct Write {
    Start start;
    uint64_t done = kNever;  // when it was first acknowledged or read
  };
  struct Era {
    Items contents;
    uint64_t began = 0;
    uint64_t confirmed = 0;
  };
  // An item that the read lacks or must not have if it belongs to `era`. 0: none.
  Item find_mismatch(const Era& era, const Start& start, const Items& items) const;

  const char* unit_;
  uint64_t time_ = 0;
  int64_t position_ = 0;
  std::map<Item, Write> writes_;
  std::vector<Era> eras_{Era{}};
  Items latest_read_;
  int64_t latest_read_position_ = -1;
};

}  // namespace paddock::sim
