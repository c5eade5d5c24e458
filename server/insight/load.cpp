#include "server/insight/load.h"

#include <algorithm>
#include <cmath>
#include <utility>

namespace paddock::insight {
namespace {

// Whole names: what is cut off lies below what is left.
std::string_view beginning_of(std::string_view path) {
  if (path.size() <= Load::kMostPathBytes) return path;
  const size_t end = path.substr(0, Load::kMostPathBytes).rfind('/');
  return end == std::string_view::npos ? std::string_view() : path.substr(0, end);
}

}  // namespace

uint64_t Load::note(Kind kind, size_t bytes, std::string_view path, std::shared_ptr<const Requester> client,
                    Instant now) {
  const double weight = minute_.pick(size_of(bytes));
  minute_.tick(now);
  if (latest_.size() >= kMostOfMinute) let_go_of_oldest();
  latest_.push_back({now, weight, kind, std::string(beginning_of(path)), std::move(client),
                     static_cast<int64_t>(bytes), 0});
  return first_ + latest_.size() - 1;
}

void Load::answered(uint64_t number, int64_t bytes, int64_t waited_us) {
  if (number < first_ || number >= first_ + latest_.size()) return;
  Sample& sample = latest_[number - first_];
  sample.bytes += bytes;
  sample.waited_us = waited_us;
}

void Load::tick(Instant now) {
  minute_.tick(now);
  while (!latest_.empty() && latest_.front().at.plus_ms(kMinute) <= now) let_go_of_oldest();
  day_.tick(now);
  while (!older_.empty() && older_.front().at.plus_ms(kDay) <= now) older_.pop_front();
}

void Load::let_go_of_oldest() {
  Sample sample = std::move(latest_.front());
  latest_.pop_front();
  ++first_;
  const int64_t size =
      std::llround(sample.weight * static_cast<double>(size_of(static_cast<size_t>(sample.bytes))));
  if (day_.skips(size)) return;
  sample.weight *= day_.pick(size);
  if (older_.size() >= kMostOfDay) older_.pop_front();
  older_.push_back(std::move(sample));
}

Samples Load::samples(int64_t window_ms, Instant now) const {
  Samples samples;
  samples.covered_ms = std::min(window_ms, (now.ns - began_.ns) / 1'000'000);
  const auto take = [&](const std::deque<Sample>& all) {
    for (const Sample& sample : all) {
      if (sample.at.plus_ms(window_ms) > now) samples.items.push_back(sample);
    }
  };
  samples.items.reserve(latest_.size() + (window_ms > kMinute ? older_.size() : 0));
  if (window_ms > kMinute) take(older_);
  take(latest_);
  return samples;
}

}  // namespace paddock::insight
