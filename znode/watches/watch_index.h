// WatchIndex: the watches of one table (data or child): which connection watches which exact path, in which
// modes.
//
// A watch is in two lists, one of its path and one of its connection, so neither an event nor a closed
// connection needs a search. A path keeps its recursive watches in a list of their own, because a change of a
// descendant must not walk the others. The lists link numbers, which take half the memory of pointers.
//
// Owner: Watches.
//
// Invariants
// 1. There is at most one watch per path and connection, and it has at least one mode.
// 2. A path or connection is indexed only as long as it has a watch.
// 3. The watches of a dropped connection stay linked until they are freed, but no lookup finds them.
// 4. Only take() and sweep() do work in proportion to a number of watches.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string_view>
#include <vector>

#include "protocol/base/ids.h"
#include "znode/nodes/hash_index.h"
#include "znode/nodes/slab.h"
#include "znode/watches/watches.h"

namespace paddock::znode {

// A set of modes, one bit each.
using WatchModes = uint8_t;
constexpr WatchModes mode_bit(WatchMode mode) {
  return static_cast<WatchModes>(1U << static_cast<unsigned>(mode));
}
inline constexpr WatchModes kStandardWatch = mode_bit(WatchMode::standard);
inline constexpr WatchModes kPersistentWatch = mode_bit(WatchMode::persistent);
inline constexpr WatchModes kRecursiveWatch = mode_bit(WatchMode::recursive);
inline constexpr WatchModes kAnyWatch = kStandardWatch | kPersistentWatch | kRecursiveWatch;

class WatchIndex {
 public:
  WatchIndex() = default;
  WatchIndex(const WatchIndex&) = delete;
  WatchIndex& operator=(const WatchIndex&) = delete;

  void add(WatchMode mode, std::string_view path, ConnectionId connection);
  bool contains(WatchModes any_of, std::string_view path, ConnectionId connection) const;
  // Returns false if the connection had none of the modes.
  bool remove(WatchModes modes, std::string_view path, ConnectionId connection);
  void drop_connection(ConnectionId connection);

  // Frees up to `count` watches of dropped connections.
  void sweep(size_t count);
  size_t dropped_watches() const { return dropped_watches_; }

  bool has_recursive() const { return recursive_count_ > 0; }
  // False: the path has no recursive watch. This costs far less than a lookup.
  bool may_have_recursive(std::string_view path) const {
    return recursive_by_length_[path.size() % kLengthClasses] > 0;
  }
  size_t size() const { return linked_watches_ - dropped_watches_; }
  size_t paths() const { return paths_by_name_.size(); }
  size_t connections() const { return connections_by_id_.size(); }
  size_t count_of(ConnectionId connection) const;
  // As those of Watches.
  size_t bytes() const;
  size_t path_bytes_of(ConnectionId connection) const;
  // As Watches::for_each_data().
  size_t for_each(size_t first, size_t paths,
                  const std::function<void(std::string_view path, ConnectionId)>& visit) const;

  // Calls fires(connection) for every watch on `path` in one of `modes`. If that returns true and `modes` has
  // the standard mode, the watch loses it. `fires` must not change the table. Returns the number of watches
  // that it has visited.
  template <class Fires>
  size_t take(WatchModes modes, std::string_view path, Fires fires) {
    const uint32_t found = find_path(path);
    if (found == kNoCell) return 0;
    const std::array<uint32_t, 2> lists = {modes == kRecursiveWatch ? kNoCell : paths_[found].first,
                                           paths_[found].first_recursive};
    size_t visited = 0;
    for (uint32_t next : lists) {
      for (; next != kNoCell; ++visited) {
        const uint32_t index = next;
        const Watch& watch = watches_[index];
        const Connection& connection = connections_[watch.connection];
        next = watch.next_of_path;
        if (next != kNoCell) __builtin_prefetch(&watches_[next]);
        if (connection.is_dropped) {
          erase(index);
        } else if ((watch.modes & modes) != 0 && fires(connection.id)) {
          set_modes(index, watch.modes & ~(modes & kStandardWatch));
        }
      }
    }
    return visited;
  }
  // Like take(), for one connection. Returns whether it had such a watch.
  bool take_one(WatchModes modes, std::string_view path, ConnectionId connection);
  // An upper bound of what take() would return now.
  size_t count_on(WatchModes modes, std::string_view path) const;

 private:
  static constexpr size_t kLengthClasses = 256;

  // A string in 20 bytes, where std::string takes 32. Up to 16 bytes need no allocation.
  class Name {
   public:
    Name() = default;
    ~Name();
    Name(const Name&) = delete;
    Name& operator=(const Name&) = delete;

    // Requires: it is empty.
    void assign(std::string_view text);
    std::string_view view() const { return {size_ > bytes_.size() ? allocated() : bytes_.data(), size_}; }
    // The memory that it has allocated, with the allocator's own.
    size_t heap_bytes() const { return size_ > bytes_.size() ? size_t{size_} + 16 : 0; }

   private:
    char* allocated() const;

    uint32_t size_ = 0;
    std::array<char, 16> bytes_{};  // the text, or its address
  };

  struct Watch {
    uint32_t hash() const { return hash_of(path, connection); }

    uint32_t hash_next = kNoCell;
    uint32_t path = kNoCell;
    uint32_t connection = kNoCell;
    uint32_t next_of_path = kNoCell;
    uint32_t prev_of_path = kNoCell;
    uint32_t next_of_connection = kNoCell;
    uint32_t prev_of_connection = kNoCell;
    WatchModes modes = 0;
  };
  struct Path {
    uint32_t hash = 0;
    uint32_t hash_next = kNoCell;
    uint32_t first = kNoCell;  // of the watches without the recursive mode
    uint32_t first_recursive = kNoCell;
    uint32_t count = 0;  // of both lists
    // One of its watches is found here instead of in watches_by_key_, because most paths have only one.
    uint32_t unindexed = kNoCell;
    Name name;
  };
  struct Connection {
    uint32_t hash() const { return cell_hash(id.value); }

    ConnectionId id;
    size_t path_bytes = 0;
    uint32_t hash_next = kNoCell;
    uint32_t first = kNoCell;
    uint32_t count = 0;
    bool is_dropped = false;
  };

  // The watches of a path get neighbouring buckets, which saves an event a cache miss for each.
  static uint32_t hash_of(uint32_t path, uint32_t connection) { return cell_hash(path) + connection; }
  uint32_t find_path(std::string_view name) const {
    return paths_by_name_.size() == 0 ? kNoCell : find_path(name, cell_hash(name));
  }
  uint32_t find_path(std::string_view name, uint32_t hash) const;
  uint32_t find_connection(ConnectionId id) const;
  uint32_t find_watch(uint32_t path, uint32_t connection) const;
  uint32_t find(WatchModes any_of, std::string_view path, ConnectionId connection) const;
  uint32_t add_path(std::string_view name, uint32_t hash);
  uint32_t add_connection(ConnectionId id);
  void insert(uint32_t path, uint32_t connection, WatchModes modes);
  // Erases the watch if `modes` is empty.
  void set_modes(uint32_t index, int modes);
  void erase(uint32_t index);
  uint32_t& list_of(const Watch& watch);
  void link_to_path(uint32_t index);
  void unlink_from_path(const Watch& watch);
  void unlink_from_connection(const Watch& watch);

  Slab<Watch> watches_;
  Slab<Path> paths_;
  Slab<Connection> connections_;
  HashIndex<Slab<Path>, &Path::hash> paths_by_name_{paths_};
  HashIndex<Slab<Connection>, &Connection::hash> connections_by_id_{connections_};  // without dropped ones
  HashIndex<Slab<Watch>, &Watch::hash> watches_by_key_{watches_};
  std::vector<uint32_t> dropped_;  // connections; only sweep() releases them, even if they have no watch left
  size_t linked_watches_ = 0;
  size_t dropped_watches_ = 0;
  size_t name_bytes_ = 0;  // the sum of Name::heap_bytes()
  size_t recursive_count_ = 0;
  std::array<uint32_t, kLengthClasses> recursive_by_length_{};  // of the path, modulo the size
};

}  // namespace paddock::znode
