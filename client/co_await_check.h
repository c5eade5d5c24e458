// Turns a miscompilation by g++ 12 into a compile error.
//
// Inside a co_await expression, g++ 12 destroys the members of a temporary aggregate and the captures of a
// temporary lambda twice (GCC bug 99576). The fault is in the caller's code, so no signature can repair it.
// PADDOCK_CO_AWAIT_CHECK creates a temporary that the same fault affects. The surplus destructor call goes to
// a function that the compiler refuses to call. Other compilers, and all code outside co_await expressions,
// never make that call.
//
// An aggregate that is passed to coroutines ends with a CoAwaitCheck member. A function template that takes
// a callable ends with a CaptureCheck parameter.
#pragma once

#include <type_traits>

namespace paddock::client::coro_detail {

struct CoAwaitCheck {
  friend bool operator==(CoAwaitCheck, CoAwaitCheck) = default;
};

#if defined(__GNUC__) && !defined(__clang__) && __GNUC__ < 13
struct TemporaryInCoAwait {
  TemporaryInCoAwait() noexcept {}
  [[gnu::error(
      "g++ 12 would destroy a temporary lambda or struct in this co_await expression twice. Declare it as a "
      "variable before the co_await and pass the variable")]] ~TemporaryInCoAwait();
};
// A union does not destroy its member, so correct code never calls the destructor above.
union CoAwaitProbe {
  TemporaryInCoAwait member;
  ~CoAwaitProbe() {}
};
inline CoAwaitCheck checked(const CoAwaitProbe&) noexcept {
  return {};
}
#define PADDOCK_CO_AWAIT_CHECK             \
  ::paddock::client::coro_detail::checked( \
      ::paddock::client::coro_detail::CoAwaitProbe{::paddock::client::coro_detail::TemporaryInCoAwait()})
#else
#define PADDOCK_CO_AWAIT_CHECK ::paddock::client::coro_detail::CoAwaitCheck()
#endif

// An rvalue of a lambda or of an aggregate that owns something. Lambdas with captures are not assignable,
// which separates them from std::function and from most other classes.
template <class F>
concept OwningTemporary = std::is_class_v<F> && !std::is_trivially_destructible_v<F> &&
                          (std::is_aggregate_v<F> || !std::is_move_assignable_v<F>);

// A default argument for the forwarding reference `F&&`. Write `CaptureCheck<F> = {}`.
template <class F>
struct CaptureCheck {};
template <OwningTemporary F>
struct CaptureCheck<F> {
  CoAwaitCheck check = PADDOCK_CO_AWAIT_CHECK;
};

}  // namespace paddock::client::coro_detail
