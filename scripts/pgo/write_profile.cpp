// The server ends with _Exit(), which writes no profile. The training build links this wrapper in its place.
// The names are those that the linker's --wrap and libgcov prescribe.
// NOLINTBEGIN(bugprone-reserved-identifier,readability-identifier-naming)
extern "C" {

void __gcov_dump();
[[noreturn]] void __real__Exit(int code);

[[noreturn]] void __wrap__Exit(int code) {
  __gcov_dump();
  __real__Exit(code);
}
}
// NOLINTEND(bugprone-reserved-identifier,readability-identifier-naming)
