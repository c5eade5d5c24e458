// HashMap: a map that grows without a pause, for the tables that clients can fill with hundreds of thousands
// of entries. A key is an int64_t or a std::string.
//
// Threads: one. An entry stays at its address until it is erased. Iteration is in no order, and takes time in
// proportion to the largest size since the last clear().
#pragma once

#include <cstddef>
#include <cstdint>
#include <iterator>
#include <memory>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "znode/nodes/hash_index.h"
#include "znode/nodes/slab.h"

namespace paddock::etcd {

template <class K, class Value>
class HashMap {
  struct Table;

 public:
  using KeyView = std::conditional_t<std::is_same_v<K, std::string>, std::string_view, K>;
  using Entry = std::pair<K, Value>;  // its key must not be changed

  template <class Item>
  class Iterator {
   public:
    using iterator_category = std::input_iterator_tag;
    using value_type = Entry;
    using difference_type = ptrdiff_t;
    using pointer = Item*;
    using reference = Item&;

    Iterator(Table& table, uint32_t cell) : table_(&table), cell_(cell) { skip_unused(); }
    Item& operator*() const { return table_->cells[cell_].entry; }
    Iterator& operator++() {
      ++cell_;
      skip_unused();
      return *this;
    }
    friend bool operator==(const Iterator&, const Iterator&) = default;

   private:
    void skip_unused() {
      while (cell_ < table_->cells.end() && !table_->cells[cell_].is_used) ++cell_;
    }

    Table* table_;
    uint32_t cell_;
  };

  size_t size() const { return table_->index.size(); }
  bool empty() const { return size() == 0; }

  // Null if there is no such entry.
  Value* find(KeyView key) { return value_of(cell_of(key)); }
  const Value* find(KeyView key) const { return value_of(cell_of(key)); }

  // Inserts Value{} if there is no such entry.
  Value& operator[](KeyView key) {
    if (Value* const known = find(key)) return *known;
    const uint32_t number = table_->cells.allocate();
    Cell& cell = table_->cells[number];
    cell.entry.first = key;
    cell.hash = hash_of(key);
    cell.is_used = true;
    table_->index.insert(number);
    return cell.entry.second;
  }

  void erase(KeyView key) {
    const uint32_t cell = cell_of(key);
    if (cell == znode::kNoCell) return;
    table_->index.erase(cell);
    table_->cells.release(cell);
  }
  void clear() { table_ = std::make_unique<Table>(); }

  Iterator<Entry> begin() { return {*table_, empty() ? table_->cells.end() : 0}; }
  Iterator<Entry> end() { return {*table_, table_->cells.end()}; }
  Iterator<const Entry> begin() const { return {*table_, empty() ? table_->cells.end() : 0}; }
  Iterator<const Entry> end() const { return {*table_, table_->cells.end()}; }

 private:
  struct Cell {
    uint32_t hash : 31 = 0;
    uint32_t is_used : 1 = 0;
    uint32_t hash_next = znode::kNoCell;
    Entry entry;
  };
  static uint32_t stored_hash(const Cell& cell) { return cell.hash; }
  struct Table {
    znode::Slab<Cell> cells;
    znode::HashIndex<znode::Slab<Cell>, &stored_hash> index{cells};
  };

  static uint32_t hash_of(KeyView key) { return znode::cell_hash(key) & (UINT32_MAX >> 1); }
  uint32_t cell_of(KeyView key) const {
    if (empty()) return znode::kNoCell;
    return table_->index.find(hash_of(key),
                              [&](uint32_t cell) { return table_->cells[cell].entry.first == key; });
  }
  Value* value_of(uint32_t cell) const {
    return cell == znode::kNoCell ? nullptr : &table_->cells[cell].entry.second;
  }

  std::unique_ptr<Table> table_ = std::make_unique<Table>();
};

}  // namespace paddock::etcd
