// Replaces operator new and operator delete in paddockd, so that the event loop reuses small blocks
// (server/system/block_cache.h). The standard library's array and nothrow forms call these.
#include <cstddef>
#include <cstdlib>
#include <new>

#include "server/system/block_cache.h"

// A sanitizer must see every allocation.
#ifndef PADDOCK_SYSTEM_ALLOCATOR

// They are not inlined, because gcc would then warn that free() gets a pointer from operator new.
[[gnu::noinline]] void* operator new(size_t size) {
  paddock::BlockCache* const cache = paddock::thread_block_cache;
  void* const block = cache != nullptr ? cache->allocate(size) : paddock::BlockCache::allocate_uncached(size);
  if (block == nullptr) throw std::bad_alloc();
  return block;
}

[[gnu::noinline]] void operator delete(void* block) noexcept {
  paddock::BlockCache* const cache = paddock::thread_block_cache;
  if (cache == nullptr) return std::free(block);
  cache->release(block);
}

[[gnu::noinline]] void operator delete(void* block, size_t size) noexcept {
  paddock::BlockCache* const cache = paddock::thread_block_cache;
  if (cache == nullptr) return std::free(block);
  cache->release(block, size);
}

#endif
