// The runtime switches of the mutants. scripts/mutants adds this header to its copy of the sources, and no
// other build includes it.
//
// The variable PADDOCK_MUTANT names the one mutant that is on. Each switch prints its name to stderr when it
// is first reached, whether it is on or not. A run without a mutant thus shows which ones could change it.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <type_traits>

// The switches are inserted without line breaks.
#pragma GCC diagnostic ignored "-Wmisleading-indentation"
#pragma GCC diagnostic ignored "-Wdangling-else"

namespace paddock::mutants {

template <size_t Size>
struct Name {
  constexpr Name(const char (&name)[Size]) { std::copy_n(name, Size, text); }
  char text[Size] = {};
};

inline bool reach(const char* name) {
  std::fprintf(stderr, "reached mutant %s\n", name);
  const char* const chosen = std::getenv("PADDOCK_MUTANT");
  return chosen != nullptr && std::strcmp(chosen, name) == 0;
}

template <Name Mutant>
bool is_on() {
  static const bool on = reach(Mutant.text);
  return on;
}

// The switch counts as reached only if the values differ.
template <Name Mutant, class Value>
Value choose(const std::type_identity_t<Value>& mutated, const Value& original) {
  return mutated != original && is_on<Mutant>() ? mutated : original;
}

}  // namespace paddock::mutants
