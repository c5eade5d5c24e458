#include "znode/nodes/large_blob.h"

#include <cstdlib>
#include <cstring>
#include <memory>
#include <new>
#include <utility>

#include "protocol/base/check.h"

namespace paddock::znode::large_blob {
namespace {

struct FreeBlock {
  void operator()(void* block) const { std::free(block); }
};
using OwnedBlock = std::unique_ptr<void, FreeBlock>;
// It precedes the blob.
using Header = Lender<OwnedBlock>;

Header* header_of(char* blob) {
  return reinterpret_cast<Header*>(blob) - 1;
}

// `block`: null, or a block whose header has been destroyed.
char* resize(void* block, size_t bytes) {
  void* const resized = std::realloc(block, sizeof(Header) + bytes);
  PADDOCK_CHECK(resized != nullptr, "out of memory for a node of {} bytes", bytes);
  auto* const header = new (resized) Header;
  return reinterpret_cast<char*>(header + 1);
}

}  // namespace

char* allocate(size_t bytes) {
  return resize(nullptr, bytes);
}

void release(char* blob, size_t bytes) {
  Header* const header = header_of(blob);
  Header lender = std::move(*header);
  std::destroy_at(header);
  OwnedBlock block(header);
  if (lender.is_lent()) lender.hand_over(std::move(block), bytes);
}

char* renew(char* blob, size_t old_bytes, size_t new_bytes, size_t kept_bytes) {
  Header* const header = header_of(blob);
  if (!header->is_lent()) {
    if (new_bytes == old_bytes) return blob;
    std::destroy_at(header);
    return resize(header, new_bytes);
  }
  char* const renewed = allocate(new_bytes);
  std::memcpy(renewed, blob, kept_bytes);
  release(blob, old_bytes);
  return renewed;
}

Bytes share(char* blob, std::string_view part, const OutdatedBytes& outdated) {
  return header_of(blob)->lend(part, outdated);
}

}  // namespace paddock::znode::large_blob
