#include "client/recipes/guard_owner.h"

#include <pthread.h>

#include <atomic>

// Null unless the program uses AddressSanitizer, which it can do without rebuilding this library.
// NOLINTBEGIN(readability-identifier-naming)
extern "C" [[gnu::weak]] void* __asan_get_current_fake_stack();
extern "C" [[gnu::weak]] void* __asan_addr_is_in_fake_stack(void* stack, void* at, void** begin, void** end);
// NOLINTEND(readability-identifier-naming)

namespace paddock::blocking {
namespace {

struct StackBounds {
  uintptr_t low = 0;
  uintptr_t high = 0;
};

// Empty if the bounds are unknown.
StackBounds stack_of_this_thread() {
  pthread_attr_t attributes;
  if (::pthread_getattr_np(::pthread_self(), &attributes) != 0) return {};
  void* low = nullptr;
  size_t size = 0;
  ::pthread_attr_getstack(&attributes, &low, &size);
  ::pthread_attr_destroy(&attributes);
  return {reinterpret_cast<uintptr_t>(low), reinterpret_cast<uintptr_t>(low) + size};
}

// AddressSanitizer keeps each thread's local variables on a second stack.
bool is_on_sanitizer_stack(const void* object) {
  if (__asan_get_current_fake_stack == nullptr) return false;
  void* const stack = __asan_get_current_fake_stack();
  return __asan_addr_is_in_fake_stack(stack, const_cast<void*>(object), nullptr, nullptr) != nullptr;
}

// Only the used part of the stack counts, because the heap can grow into the bounds of an unlimited stack.
[[gnu::noinline]] bool is_local_variable(const void* object) {
  thread_local const StackBounds stack = stack_of_this_thread();
  const auto frame = reinterpret_cast<uintptr_t>(__builtin_frame_address(0));
  const auto address = reinterpret_cast<uintptr_t>(object);
  return (stack.low <= frame && frame <= address && address < stack.high) || is_on_sanitizer_stack(object);
}

}  // namespace

uint64_t number_of_this_thread() {
  static std::atomic<uint64_t> last = 0;
  thread_local const uint64_t number = ++last;
  return number;
}

void GuardOwner::on_assigned() {
  const std::scoped_lock guard(lock_);
  mover_ = checker_ = number_of_this_thread();
  in_new_object_ = false;
}

void GuardOwner::on_moved_to_new_object(const void* address) {
  const std::scoped_lock guard(lock_);
  mover_ = number_of_this_thread();
  checker_ = 0;
  in_new_object_ = true;
  on_movers_stack_ = is_local_variable(address);
}

void GuardOwner::on_checked() {
  const uint64_t caller = number_of_this_thread();
  const std::scoped_lock guard(lock_);
  if (caller == mover_) {
    checker_ = caller;
  } else if (checker_ != mover_ && checker_ != caller && (checker_ == 0 || checker_runs_.expired())) {
    thread_local const auto runs = std::make_shared<bool>();
    checker_ = caller;
    checker_runs_ = runs;
  }
}

bool GuardOwner::is_this_thread() const {
  const uint64_t caller = number_of_this_thread();
  const std::scoped_lock guard(lock_);
  if (checker_ == 0) return (!in_new_object_ || on_movers_stack_) && caller == mover_;
  if (checker_ == mover_ || checker_runs_.expired()) return caller == mover_;
  return in_new_object_ && caller == checker_;
}

}  // namespace paddock::blocking
