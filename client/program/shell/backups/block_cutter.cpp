#include "client/program/shell/backups/block_cutter.h"

#include <array>

namespace paddock::client::shell {
namespace {

// A block ends where as many bits of the hash are 0: behind 64 KiB, on average.
constexpr int kQuietBits = 16;

// A number without a pattern for each byte. Blocks are found again only as long as these stay what they are.
constexpr std::array<uint64_t, 256> make_numbers() {
  std::array<uint64_t, 256> numbers{};
  uint64_t state = 0;
  for (uint64_t& number : numbers) {
    uint64_t mixed = state += 0x9e3779b97f4a7c15u;
    mixed = (mixed ^ (mixed >> 30)) * 0xbf58476d1ce4e5b9u;
    mixed = (mixed ^ (mixed >> 27)) * 0x94d049bb133111ebu;
    number = mixed ^ (mixed >> 31);
  }
  return numbers;
}
constexpr std::array<uint64_t, 256> kNumbers = make_numbers();

}  // namespace

Status BlockCutter::add(std::string_view bytes) {
  size_t first = 0;
  for (size_t i = 0; i < bytes.size(); ++i) {
    hash_ = (hash_ << 1) + kNumbers[static_cast<uint8_t>(bytes[i])];
    const size_t size = begun_.size() + i + 1 - first;
    if (size < kLeastBlock || (hash_ >> (64 - kQuietBits) != 0 && size < kMostBlock)) continue;
    begun_.append(bytes.substr(first, i + 1 - first));
    first = i + 1;
    if (Status done = finish(); !done.ok()) return done;
  }
  begun_.append(bytes.substr(first));
  return ok_status();
}

Status BlockCutter::finish() {
  hash_ = 0;
  if (begun_.empty()) return ok_status();
  const std::string block = std::exchange(begun_, {});
  return take_(block);
}

}  // namespace paddock::client::shell
