#include "server/net/clients/work_shares.h"

#include <time.h>

#include <algorithm>
#include <utility>

namespace paddock::net {
namespace {

int64_t cheap_clock() {
  timespec now{};
  ::clock_gettime(CLOCK_MONOTONIC_COARSE, &now);
  return int64_t{now.tv_sec} * 1'000'000'000 + now.tv_nsec;
}

// Reading the CPU time takes a system call, so it is read only once in this time, and after longer steps.
constexpr std::chrono::nanoseconds kCpuTimePrecision = std::chrono::milliseconds(10);

struct CpuReading {
  int64_t taken_at = 0;  // by the cheap clock
  std::chrono::nanoseconds used{};
};
thread_local CpuReading last_cpu_reading;

// Returns the thread's CPU time since the previous reading.
std::chrono::nanoseconds read_cpu_time() {
  timespec time{};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
  const auto used = std::chrono::seconds(time.tv_sec) + std::chrono::nanoseconds(time.tv_nsec);
  return used - std::exchange(last_cpu_reading, {cheap_clock(), used}).used;
}

}  // namespace

bool WorkShares::may_work(WorkShare& share) const {
  settle(share);
  return share.spent < quantum_;
}

void WorkShares::charge(WorkShare& share, std::chrono::nanoseconds spent) const {
  settle(share);
  share.spent = std::min<std::chrono::nanoseconds>(share.spent + spent, quantum_ + kMaxDebt);
}

// What was not used of earlier rounds is not saved up.
void WorkShares::settle(WorkShare& share) const {
  const auto rounds = static_cast<int64_t>(round_ - std::exchange(share.round, round_));
  const int64_t owed_rounds = share.spent / quantum_;
  share.spent = rounds > owed_rounds ? std::chrono::nanoseconds{} : share.spent - rounds * quantum_;
}

Turn::Turn(const WorkShares& shares, WorkShare& share)
    : shares_(shares), share_(share), charged_until_(Clock::now()), looked_(cheap_clock()) {
  if (looked_ - last_cpu_reading.taken_at >= kCpuTimePrecision.count()) read_cpu_time();
}

Turn::~Turn() {
  if (!ended_) charge();
}

std::chrono::nanoseconds Turn::end() {
  charge();
  ended_ = true;
  return spent_;
}

bool Turn::is_over() {
  const int64_t now = cheap_clock();
  if (std::exchange(looked_, now) == now) return false;
  charge();
  return !shares_.may_work(share_);
}

void Turn::charge() {
  const auto now = Clock::now();
  std::chrono::nanoseconds spent = now - std::exchange(charged_until_, now);
  if (spent > kCpuTimePrecision) spent = std::clamp(read_cpu_time(), kCpuTimePrecision, spent);
  spent_ += spent;
  shares_.charge(share_, spent);
}

}  // namespace paddock::net
