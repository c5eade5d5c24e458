// The function that _GLIBCXX_ASSERTIONS calls. libstdc++ has it only since GCC 12, so without this definition
// the programs and libraries would not load on RHEL 9.
#include <stdio.h>
#include <stdlib.h>

namespace paddock {

[[noreturn]] void fail_library_assertion(const char* file, int line, const char* function,
                                         const char* condition) noexcept
    asm("_ZSt21__glibcxx_assert_failPKciS0_S0_");

void fail_library_assertion(const char* file, int line, const char* function,
                            const char* condition) noexcept {
  if (file != nullptr && function != nullptr && condition != nullptr)
    fprintf(stderr, "%s:%d: %s: Assertion '%s' failed.\n", file, line, function, condition);
  abort();
}

}  // namespace paddock
