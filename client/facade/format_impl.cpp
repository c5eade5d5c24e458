// The compiled part of fmt, so that libpaddock.so needs no libfmt and fits a program with any release of it.
// This file is compiled on its own and without optimization. It therefore emits the inline functions that it
// uses, and the linker resolves the other modules' calls to them.
#define FMT_HEADER_ONLY
#include <fmt/format.h>

#include <cstdio>
#include <iterator>

namespace paddock::facade {

void instantiate_fmt(std::FILE* file, fmt::memory_buffer& buffer) {
  fmt::print(file, "{}", fmt::format("{}", 0));
  fmt::print("{}", 0);
  fmt::format_to(std::back_inserter(buffer), "{}", 0);
}

}  // namespace paddock::facade
