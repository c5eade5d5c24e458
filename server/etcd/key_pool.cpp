#include "server/etcd/key_pool.h"

#include <array>
#include <cstddef>
#include <cstdint>
#include <new>

// The header knows how each compiler announces AddressSanitizer. Without that, its macros do nothing.
#if __has_include(<sanitizer/asan_interface.h>)
#include <sanitizer/asan_interface.h>
#else
#define ASAN_POISON_MEMORY_REGION(address, size) (void)(address)
#define ASAN_UNPOISON_MEMORY_REGION(address, size) (void)(address)
#endif

namespace paddock::etcd {
namespace {

constexpr size_t kKeyChunkBytes = size_t{32} << 10;
constexpr size_t kKeyCellBytes = 64;
constexpr uint16_t kKeysPerChunk = 494;

static_assert(sizeof(Key) <= kKeyCellBytes);

}  // namespace

// Its alignment leads from a key to its chunk.
struct alignas(kKeyChunkBytes) KeyPool::Chunk {
  std::array<std::array<std::byte, kKeyCellBytes>, kKeysPerChunk> cells;
  std::array<uint16_t, kKeysPerChunk> free_cells;  // a stack
  uint16_t free_count = 0;
  KeyPool* pool = nullptr;
  Chunk* previous = nullptr;
  Chunk* next = nullptr;
};

KeyPool::~KeyPool() {
  while (Chunk* chunk = with_room_) {
    with_room_ = chunk->next;
    delete chunk;
  }
}

void KeyPool::link(Chunk& chunk) {
  chunk.previous = nullptr;
  chunk.next = with_room_;
  if (with_room_ != nullptr) with_room_->previous = &chunk;
  with_room_ = &chunk;
}

void KeyPool::unlink(Chunk& chunk) {
  (chunk.previous != nullptr ? chunk.previous->next : with_room_) = chunk.next;
  if (chunk.next != nullptr) chunk.next->previous = chunk.previous;
}

KeyPool::Owner KeyPool::make(const Version& first) {
  static_assert(sizeof(Chunk) == kKeyChunkBytes);
  if (with_room_ == nullptr) {
    auto* added = new Chunk;
    added->pool = this;
    for (uint16_t cell = kKeysPerChunk; cell > 0;) added->free_cells[added->free_count++] = --cell;
    link(*added);
  }
  Chunk& chunk = *with_room_;
  void* cell = &chunk.cells[chunk.free_cells[--chunk.free_count]];
  if (chunk.free_count == 0) unlink(chunk);
  ASAN_UNPOISON_MEMORY_REGION(cell, kKeyCellBytes);
  return Owner(new (cell) Key(first));
}

void KeyPool::Release::operator()(Key* key) const {
  const size_t offset = reinterpret_cast<uintptr_t>(key) % kKeyChunkBytes;
  auto* chunk = reinterpret_cast<Chunk*>(reinterpret_cast<std::byte*>(key) - offset);
  key->~Key();
  ASAN_POISON_MEMORY_REGION(key, kKeyCellBytes);
  KeyPool& pool = *chunk->pool;
  chunk->free_cells[chunk->free_count++] = static_cast<uint16_t>(offset / kKeyCellBytes);
  if (chunk->free_count == 1) pool.link(*chunk);
  if (chunk->free_count < kKeysPerChunk || (chunk->previous == nullptr && chunk->next == nullptr)) return;
  pool.unlink(*chunk);
  delete chunk;
}

}  // namespace paddock::etcd
