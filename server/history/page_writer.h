// PageWriter appends to a file in whole pages and bypasses the page cache (File::write_past_cache). It pads
// the last page with zeros and writes that page again with the next bytes.
//
// Owner: SegmentSet. One file at a time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <memory>
#include <string_view>

#include "server/store/env.h"

namespace paddock::history {

class PageWriter {
 public:
  // Starts an empty file.
  void begin() { first_ = written_ = used_ = 0; }
  // Returns room for `bytes`. The caller writes there and passes the count to made().
  char* room_for(size_t bytes);
  void made(size_t bytes) { used_ += bytes; }
  // Writes the bytes added since the last call. A failure discards them. With `turns`, it yields to the log,
  // and writes at least `piece_bytes` in each turn.
  Status write(store::File& file, store::DiskTurns* turns = nullptr, size_t piece_bytes = 0);

 private:
  struct Free {
    void operator()(char* pages) const { std::free(pages); }
  };

  std::unique_ptr<char, Free> pages_;
  size_t room_ = 0;
  uint64_t first_ = 0;  // the file offset of pages_
  size_t written_ = 0;  // bytes of pages_ that the file already has
  size_t used_ = 0;
};

}  // namespace paddock::history
