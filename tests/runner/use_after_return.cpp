// A planted bug that AddressSanitizer must report: a callback refers to a local variable of a function that
// has returned. The test asan_use_after_return runs it.
#include <functional>

namespace {

[[gnu::noinline]] std::function<int()> make_callback(int value) {
  const int local = value;
  return [&local] { return local; };  // NOLINT(clang-analyzer-core.StackAddressEscape): the planted bug
}

}  // namespace

int main(int argc, char** /*argv*/) {
  return make_callback(argc)() == argc ? 0 : 1;
}
