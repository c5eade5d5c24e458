#include "server/system/block_cache.h"

#include <malloc.h>

#include <catch2/catch.hpp>
#include <cstdlib>
#include <cstring>
#include <vector>

namespace paddock {

TEST_CASE("a reused block is large enough for every size, however it was released") {
  BlockCache cache;
  for (size_t released = 0; released < 600; released += 3) {
    cache.release(BlockCache::allocate_uncached(released), released);
    cache.release(std::malloc(released + 1));
    for (const size_t size : {released + 17, released + 1, released}) {
      void* const block = cache.allocate(size);
      CHECK(malloc_usable_size(block) >= size);
      std::memset(block, 0xff, size);
      cache.release(block, size);
    }
  }
}

TEST_CASE("a batch of released blocks serves the next batch") {
  BlockCache cache;
  std::vector<void*> blocks(500);
  for (void*& block : blocks) block = cache.allocate(100);
  for (void* block : blocks) cache.release(block, 100);
  CHECK(cache.bytes() >= blocks.size() * 100);
  for (void*& block : blocks) block = cache.allocate(100);
  CHECK(cache.bytes() == 0);
  for (void* block : blocks) std::free(block);
}

TEST_CASE("the block cache holds a bounded amount, and nothing large or null") {
  BlockCache cache;
  cache.release(nullptr);
  cache.release(nullptr, 24);
  cache.release(cache.allocate(4096), 4096);
  cache.release(cache.allocate(4096));
  CHECK(cache.bytes() == 0);
  for (int i = 0; i < 10'000; ++i) cache.release(BlockCache::allocate_uncached(100), 100);
  CHECK(cache.bytes() > BlockCache::kBytesPerClass / 2);
  CHECK(cache.bytes() <= BlockCache::kBytesPerClass);
  cache.clear();
  CHECK(cache.bytes() == 0);
}

}  // namespace paddock
