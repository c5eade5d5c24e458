#include "znode/nodes/node_heap.h"

#include <algorithm>
#include <bit>
#include <cstdlib>
#include <cstring>
#include <new>

#include "protocol/base/check.h"

// The header knows how each compiler announces AddressSanitizer. Without that, its macros do nothing.
#if __has_include(<sanitizer/asan_interface.h>)
#include <sanitizer/asan_interface.h>
#else
#define ASAN_POISON_MEMORY_REGION(address, size) ((void)(address), (void)(size))
#define ASAN_UNPOISON_MEMORY_REGION(address, size) ((void)(address), (void)(size))
#endif

namespace paddock::znode {
namespace {

// Below the size from which the server's malloc() maps a block separately.
constexpr size_t kLargestSpanBytes = 128 << 10;
constexpr size_t kSmallestSpanBytes = 16 << 10;
// A span is not worth emptying if less than this fraction of it is free.
constexpr size_t kSparseSpanDivisor = 64;

}  // namespace

// The header of a block. A free block continues with its Links, and ends with a copy of `units`.
struct NodeHeap::Block {
  enum Kind : uint8_t { blob, cells, unused, end };
  struct Links {
    Block* next;
    Block* previous;
  };
  static constexpr size_t kMinUnits = 2;

  static size_t units_for(size_t bytes) {
    return std::max((bytes + sizeof(Block) + kUnitBytes - 1) / kUnitBytes, kMinUnits);
  }
  static Block* of(char* memory) { return reinterpret_cast<Block*>(memory) - 1; }

  char* start() { return reinterpret_cast<char*>(this); }
  char* memory() { return start() + sizeof(Block); }
  size_t bytes() const { return units * kUnitBytes; }
  Links& links() { return *reinterpret_cast<Links*>(memory()); }
  Block* after(size_t count) { return reinterpret_cast<Block*>(start() + count * kUnitBytes); }
  Block* next() { return after(units); }
  // Requires: follows_unused.
  Block* previous() {
    uint16_t count = 0;
    std::memcpy(&count, start() - sizeof count, sizeof count);
    return reinterpret_cast<Block*>(start() - count * kUnitBytes);
  }

  uint32_t owner = 0;
  uint16_t units = 0;
  Kind kind = end;
  bool is_first : 1 = false;  // of its span
  bool follows_unused : 1 = false;
  // Otherwise a new header reads this byte to keep the other bits, and a fresh page faults twice.
  uint8_t padding : 6 = 0;
};

// Its blocks follow it, and then a header of the kind `end`.
struct NodeHeap::Span {
  Block* first() { return reinterpret_cast<Block*>(this + 1); }

  size_t index = 0;  // in spans_
  size_t bytes = 0;  // of its blocks
  size_t padding = 0;
};

NodeHeap::~NodeHeap() {
  for (Span* span : spans_) std::free(span);
}

// --- Bins

// Makes the block a free one of this size. Requires: its neighbours are not free.
void NodeHeap::link(Block* block, size_t units) {
  block->units = static_cast<uint16_t>(units);
  block->kind = Block::unused;
  std::memcpy(block->next()->start() - sizeof block->units, &block->units, sizeof block->units);
  block->next()->follows_unused = true;
  const size_t bin = std::min(units, kLastBin);
  new (block->memory()) Block::Links{bins_[bin], nullptr};
  if (bins_[bin] != nullptr) bins_[bin]->links().previous = block;
  bins_[bin] = block;
  filled_bins_[bin / 64] |= uint64_t{1} << (bin % 64);
  filled_words_ |= uint64_t{1} << (bin / 64);
  free_bytes_ += block->bytes();
}

void NodeHeap::unlink(Block* block) {
  const size_t bin = std::min<size_t>(block->units, kLastBin);
  const auto [next, previous] = block->links();
  (previous != nullptr ? previous->links().next : bins_[bin]) = next;
  if (next != nullptr) next->links().previous = previous;
  free_bytes_ -= block->bytes();
  if (bins_[bin] != nullptr) return;
  filled_bins_[bin / 64] &= ~(uint64_t{1} << (bin % 64));
  if (filled_bins_[bin / 64] == 0) filled_words_ &= ~(uint64_t{1} << (bin / 64));
}

NodeHeap::Block* NodeHeap::best_fit(size_t units) const {
  if (const uint64_t near = filled_bins_[units / 64] >> (units % 64); near != 0)
    return bins_[units + static_cast<size_t>(std::countr_zero(near))];
  const uint64_t later = filled_words_ & (~uint64_t{1} << (units / 64));
  if (later == 0) return nullptr;
  const auto word = static_cast<size_t>(std::countr_zero(later));
  return bins_[word * 64 + static_cast<size_t>(std::countr_zero(filled_bins_[word]))];
}

// --- Spans

// Its size is a multiple of `units`, so that values of one size leave nothing over.
NodeHeap::Block* NodeHeap::add_span(size_t units) {
  static_assert(sizeof(Block) == 8 && (sizeof(Span) + sizeof(Block)) % kUnitBytes == 0);
  const size_t wanted = std::clamp(bytes_ / 2, kSmallestSpanBytes, kLargestSpanBytes) / kUnitBytes;
  const size_t span_units = std::max<size_t>(wanted / units, 1) * units;
  void* const memory = std::malloc(sizeof(Span) + span_units * kUnitBytes + sizeof(Block));
  PADDOCK_CHECK(memory != nullptr, "out of memory for a tree of {} bytes", bytes_);
  Span* const span = spans_.emplace_back(new (memory) Span{spans_.size(), span_units * kUnitBytes});
  bytes_ += span->bytes;
  auto* const block = new (span->first()) Block{.is_first = true};
  new (block->after(span_units)) Block;
  link(block, span_units);
  return block;
}

void NodeHeap::remove_span(Span* span) {
  spans_.back()->index = span->index;
  spans_[span->index] = spans_.back();
  spans_.pop_back();
  unvisited_ = std::min(unvisited_, spans_.size());
  bytes_ -= span->bytes;
  std::free(span);
}

// --- Blocks

char* NodeHeap::allocate(size_t bytes, Owner owner) {
  const size_t units = Block::units_for(bytes);
  Block* block = best_fit(units);
  if (block == nullptr) block = add_span(units);
  unlink(block);
  const size_t rest = block->units - units;
  ASAN_UNPOISON_MEMORY_REGION(block, std::min(block->bytes(), (units + Block::kMinUnits) * kUnitBytes));
  if (rest >= Block::kMinUnits) {
    block->units = static_cast<uint16_t>(units);
    link(new (block->next()) Block, rest);
  } else {
    block->next()->follows_unused = false;
  }
  block->kind = owner.use == Use::blob ? Block::blob : Block::cells;
  block->owner = owner.number;
  return block->memory();
}

void NodeHeap::release(char* memory) {
  Block* block = Block::of(memory);
  PADDOCK_CHECK(block->kind < Block::unused, "a block of the tree is freed twice, or has changed in memory");
  block->kind = Block::unused;
  ASAN_POISON_MEMORY_REGION(memory + sizeof(Block::Links), block->bytes() - Block::kMinUnits * kUnitBytes);
  size_t units = block->units;
  if (Block* const next = block->next(); next->kind == Block::unused) {
    unlink(next);
    units += next->units;
  }
  if (block->follows_unused) {
    block = block->previous();
    unlink(block);
    units += block->units;
  }
  if (block->is_first && block->after(units)->kind == Block::end)
    return remove_span(reinterpret_cast<Span*>(block) - 1);
  link(block, units);
}

bool NodeHeap::fits(const char* memory, size_t bytes) {
  const size_t units = (reinterpret_cast<const Block*>(memory) - 1)->units;
  const size_t needed = Block::units_for(bytes);
  return needed <= units && units < needed + Block::kMinUnits;
}

void NodeHeap::shrink(char* memory, size_t bytes) {
  if (fits(memory, bytes)) return;
  Block* const block = Block::of(memory);
  const auto units = static_cast<uint16_t>(Block::units_for(bytes));
  auto* const rest = new (block->after(units))
      Block{.units = static_cast<uint16_t>(block->units - units), .kind = Block::blob};
  block->units = units;
  release(rest->memory());
}

// --- Compaction

bool NodeHeap::compact(const Move& move) {
  if (unvisited_ == 0) return false;
  Span* const span = spans_[--unvisited_];
  const auto for_each_block = [span](const auto& visit) {
    for (Block* block = span->first(); block->kind != Block::end; block = block->next()) visit(block);
  };
  size_t unused_bytes = 0;
  for_each_block([&](Block* block) { unused_bytes += block->kind == Block::unused ? block->bytes() : 0; });
  if (unused_bytes < span->bytes / kSparseSpanDivisor) return true;
  // First, so that no block moves within the span.
  for_each_block([&](Block* block) {
    if (block->kind == Block::unused) unlink(block);
  });
  for_each_block([&](Block* block) {
    if (block->kind != Block::unused)
      move({block->kind == Block::blob ? Use::blob : Use::cells, block->owner});
  });
  remove_span(span);
  return true;
}

}  // namespace paddock::znode
