// BlockCutter: divides a stream of bytes where its content says so. Streams that differ in a few places have
// nearly all of their blocks in common, wherever in them the places are. Pure.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>

#include "protocol/base/result.h"

namespace paddock::client::shell {

class BlockCutter {
 public:
  static constexpr size_t kLeastBlock = 16 << 10;
  static constexpr size_t kMostBlock = 1 << 20;
  // Takes one block. A fault ends the cutting with it.
  using Take = std::function<Status(std::string_view block)>;

  explicit BlockCutter(Take take) : take_(std::move(take)) {}

  Status add(std::string_view bytes);
  // The rest is the last block.
  Status finish();

 private:
  const Take take_;
  std::string begun_;
  uint64_t hash_ = 0;  // of the last 64 bytes
};

}  // namespace paddock::client::shell
