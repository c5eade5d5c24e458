#include "server/net/polling_loop.h"

#include <algorithm>
#include <thread>
#include <utility>

namespace paddock::net {
namespace {

constexpr int kMostCredit = 16;
constexpr int kGain = 2;  // of a moment that was of use; one in vain costs 1
// No small factor: gaps that follow a pattern must not meet only the long ones of it.
constexpr int kSleepsBetweenTries = 61;
// A loss costs as much as dozens of successful tries gain, so it takes this many tries to forget it.
constexpr int kTriesPerLoss = 64;
constexpr int kToleratedLosses = 2 * kTriesPerLoss;
constexpr std::chrono::milliseconds kMinBackoff{20};
constexpr std::chrono::milliseconds kMaxBackoff{2000};

// Returns true if it has met work.
bool try_polling(boost::asio::io_context& io, std::chrono::microseconds moment, PollingChance& chance) {
  auto now = PollingChance::Clock::now();
  if (!chance.is_worth_a_try(now)) return false;
  const auto until = now + moment;
  bool met_work = false;
  while (!met_work && !io.stopped() && now < until) {
    std::this_thread::yield();
    const auto before = std::exchange(now, PollingChance::Clock::now());
    if (now - before >= PollingChance::kLostSlice) {
      chance.lost_slice(now);
      return false;
    }
    met_work = io.poll() > 0;
  }
  chance.tried(met_work);
  return met_work;
}

}  // namespace

bool PollingChance::is_worth_a_try(Clock::time_point now) {
  if (now < resumes_at_) return false;
  if (credit_ == 0 && ++sleeps_ < kSleepsBetweenTries) return false;
  sleeps_ = 0;
  return true;
}

void PollingChance::tried(bool met_work) {
  credit_ = met_work ? std::min(credit_ + kGain, kMostCredit) : std::max(credit_ - 1, 0);
  losses_ = std::max(losses_ - 1, 0);
  if (losses_ <= kToleratedLosses) backoff_ = {};
}

// The length of the yield does not count, because it may have been a pause of the whole machine.
void PollingChance::lost_slice(Clock::time_point now) {
  losses_ = std::min(losses_, kToleratedLosses) + kTriesPerLoss;
  if (losses_ <= kToleratedLosses) return;
  backoff_ = std::clamp<Clock::duration>(2 * backoff_, kMinBackoff, kMaxBackoff);
  resumes_at_ = now + backoff_;
}

void run_polling(boost::asio::io_context& io, std::chrono::microseconds moment) {
  if (moment.count() == 0) io.run();
  PollingChance chance;
  while (!io.stopped()) {
    io.poll();  // it returns after an epoll_wait that has found nothing
    if (!try_polling(io, moment, chance)) io.run_one();
  }
}

}  // namespace paddock::net
