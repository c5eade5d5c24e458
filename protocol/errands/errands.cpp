#include "protocol/errands/errands.h"

#include <memory>
#include <utility>

#include "protocol/errands/fork_gate.h"
#include "protocol/errands/stray_thread.h"

namespace paddock::errands {
namespace {

constexpr size_t kMaxErrands = 32;

}  // namespace

void Errands::run(std::function<Answer()> work, std::function<void(const Answer&)> then) {
  const bool full = inbox_.size() >= kMaxErrands;
  const auto answer = std::make_shared<Answer>(make_fault("cannot start a background thread"));
  const Inbox::Ring ring = inbox_.expect([answer, then = std::move(then)] { then(*answer); });
  if (full) {
    *answer = make_fault("{} background tasks are already waiting", kMaxErrands);
    ring();
    return;
  }
  const bool started = start_stray_thread([answer, ring, work = std::move(work)] {
    delay_fork_until_thread_exits();
    *answer = work();
    ring();
  });
  if (!started) ring();
}

}  // namespace paddock::errands
