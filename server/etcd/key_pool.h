// KeyPool: allocates the Key objects of a tree next to each other, one per cache line. Scattered among the
// znodes, a million of them took twice as long to delete, and a deletion cannot be sliced.
//
// Owner: KeyTree. It must outlive its keys. A chunk is freed when its last key is, unless no other has room.
#pragma once

#include <memory>

#include "server/etcd/key.h"

namespace paddock::etcd {

class KeyPool {
 public:
  struct Release {
    void operator()(Key* key) const;
  };
  using Owner = std::unique_ptr<Key, Release>;

  KeyPool() = default;
  ~KeyPool();
  KeyPool(const KeyPool&) = delete;
  KeyPool& operator=(const KeyPool&) = delete;

  Owner make(const Version& first);

 private:
  struct Chunk;

  void link(Chunk& chunk);
  void unlink(Chunk& chunk);

  Chunk* with_room_ = nullptr;  // a list of the chunks that have a free cell
};

}  // namespace paddock::etcd
