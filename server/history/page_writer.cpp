#include "server/history/page_writer.h"

#include <sys/mman.h>

#include <algorithm>
#include <cstring>
#include <new>
#include <optional>
#include <utility>

#include "server/store/disk_turns.h"

namespace paddock::history {
namespace {

constexpr size_t kPageBytes = store::File::kPageBytes;
constexpr size_t kHugePageBytes = 2 << 20;

size_t whole_pages(size_t bytes) {
  return (bytes + kPageBytes - 1) / kPageBytes * kPageBytes;
}
size_t whole_huge_pages(size_t bytes) {
  return (bytes + kHugePageBytes - 1) / kHugePageBytes * kHugePageBytes;
}

}  // namespace

char* PageWriter::room_for(size_t bytes) {
  if (used_ + bytes > room_) {
    const size_t room = whole_huge_pages(used_ + bytes);
    std::unique_ptr<char, Free> pages(static_cast<char*>(std::aligned_alloc(kHugePageBytes, room)));
    if (!pages) throw std::bad_alloc();
    // The kernel pins each page of a direct write: one huge page is cheaper than hundreds of small ones.
    static_cast<void>(madvise(pages.get(), room, MADV_HUGEPAGE));
    if (used_ > 0) std::memcpy(pages.get(), pages_.get(), used_);
    pages_ = std::move(pages);
    room_ = room;
  }
  return pages_.get() + used_;
}

Status PageWriter::write(store::File& file, store::DiskTurns* turns, size_t piece_bytes) {
  const size_t bytes = whole_pages(used_);
  std::memset(pages_.get() + used_, 0, bytes - used_);
  for (size_t at = 0; at < bytes;) {
    const std::optional<size_t> piece = turns != nullptr ? turns->piece_bytes(piece_bytes) : std::nullopt;
    const size_t count = std::min(piece.value_or(bytes), bytes - at);
    const auto write_piece = [&] { return file.write_past_cache(first_ + at, {pages_.get() + at, count}); };
    if (Status done = piece ? turns->in_turn(write_piece) : write_piece(); !done.ok()) {
      used_ = written_;
      return done;
    }
    at += count;
  }
  const size_t whole = used_ / kPageBytes * kPageBytes;
  written_ = used_ - whole;
  std::memmove(pages_.get(), pages_.get() + whole, written_);
  first_ += whole;
  used_ = written_;
  return ok_status();
}

}  // namespace paddock::history
