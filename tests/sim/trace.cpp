#include "tests/sim/trace.h"

#include <algorithm>
#include <cstring>

namespace paddock::sim {

void Trace::absorb(std::string_view bytes) {
  absorb(uint64_t{bytes.size()});
  for (size_t at = 0; at < bytes.size(); at += 8) {
    uint64_t word = 0;
    std::memcpy(&word, bytes.data() + at, std::min<size_t>(8, bytes.size() - at));
    absorb(word);
  }
}

void Trace::keep() {
  absorb(line_);
  tail_[lines_ % kTail].assign(line_);
  ++lines_;
  if (out_ != nullptr) fmt::print(out_, "{:04x} {}\n", hash_ & 0xffff, line_);
}

void Trace::print_tail(std::FILE* to) const {
  const uint64_t first = lines_ > kTail ? lines_ - kTail : 0;
  for (uint64_t line = first; line < lines_; ++line) {
    std::fprintf(to, "%s\n", tail_[line % kTail].c_str());
  }
}

}  // namespace paddock::sim
