// BlockCache keeps small freed blocks of malloc() for reuse by one thread.
//
// The event loop allocates a few blocks for each request of a batch, and frees hundreds of them at once.
// glibc's own thread cache holds seven blocks of a size. It merges the others with their neighbours and
// splits them again for the next batch, which took a fifth of a busy server's CPU time.
//
// The blocks are ordinary blocks of malloc(): any thread may free() one that allocate() has returned, and
// release() takes one that another thread has allocated. The cache holds at most kClasses * kBytesPerClass
// bytes.
//
// Owner: one thread.
#pragma once

#include <malloc.h>

#include <array>
#include <cstddef>
#include <cstdlib>

namespace paddock {

class BlockCache {
 public:
  static constexpr size_t kClasses = 34;  // up to the 512 bytes of a std::deque's blocks
  static constexpr size_t kBytesPerClass = 128 << 10;

  BlockCache() = default;
  ~BlockCache() { clear(); }
  BlockCache(const BlockCache&) = delete;
  BlockCache& operator=(const BlockCache&) = delete;

  // For a thread without a cache. Returns null if there is no memory.
  static void* allocate_uncached(size_t size) {
    return std::malloc(is_small(size) ? size_of(class_of(size)) : size);
  }

  // Returns null if there is no memory.
  void* allocate(size_t size) {
    if (!is_small(size)) return std::malloc(size);
    const size_t index = class_of(size);
    List& list = lists_[index];
    Block* const block = list.head;
    if (block == nullptr) return std::malloc(size_of(index));
    list.head = block->next;
    list.bytes -= size_of(index);
    // The next block was freed a batch ago, and has probably left the processor's cache.
    __builtin_prefetch(list.head, 1);
    return block;
  }

  // `size`: what allocate() or allocate_uncached() was asked for.
  void release(void* pointer, size_t size) {
    if (pointer == nullptr || !is_small(size)) return std::free(pointer);
    keep(pointer, class_of(size));
  }
  void release(void* pointer) {
    const size_t usable = malloc_usable_size(pointer);  // 0 for null
    if (usable < size_of(1) || !is_small(usable)) return std::free(pointer);
    keep(pointer, (usable - kOffset) / kStep);
  }

  // Returns all blocks to malloc().
  void clear() {
    for (List& list : lists_) {
      while (Block* const block = list.head) {
        list.head = block->next;
        std::free(block);
      }
      list.bytes = 0;
    }
  }

  size_t bytes() const {
    size_t sum = 0;
    for (const List& list : lists_) sum += list.bytes;
    return sum;
  }

 private:
  // The usable sizes of glibc are 24, 40, 56 and so on, so rounding up to them wastes nothing.
  static constexpr size_t kStep = 16;
  static constexpr size_t kOffset = 8;
  static constexpr size_t size_of(size_t index) { return index * kStep + kOffset; }
  static constexpr bool is_small(size_t size) { return size <= size_of(kClasses - 1); }
  static constexpr size_t class_of(size_t size) {
    return size <= size_of(1) ? 1 : (size - kOffset + kStep - 1) / kStep;
  }

  struct Block {
    Block* next;
  };
  struct List {
    Block* head = nullptr;
    size_t bytes = 0;
  };

  void keep(void* pointer, size_t index) {
    List& list = lists_[index];
    if (list.bytes + size_of(index) > kBytesPerClass) return std::free(pointer);
    auto* const block = static_cast<Block*>(pointer);
    block->next = list.head;
    list.head = block;
    list.bytes += size_of(index);
  }

  std::array<List, kClasses> lists_{};
};

// The cache that paddockd's operator new uses on this thread, if any. prepare_process() gives the event loop
// one.
inline thread_local BlockCache* thread_block_cache = nullptr;

}  // namespace paddock
