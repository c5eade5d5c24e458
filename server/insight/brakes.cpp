#include "server/insight/brakes.h"

#include <algorithm>

#include "protocol/base/paths.h"

namespace paddock::insight {
namespace {

constexpr double kSavedSeconds = 0.25;
constexpr double kOwedSeconds = 10;

}  // namespace

double Brakes::Bucket::most() const {
  return std::max(1.0, static_cast<double>(per_s) * kSavedSeconds);
}

void Brakes::Bucket::fill(double seconds) {
  if (per_s > 0) left = std::min(most(), left + static_cast<double>(per_s) * seconds);
}

void Brakes::Bucket::spend(double amount) {
  if (per_s > 0) left = std::max(left - amount, static_cast<double>(-per_s) * kOwedSeconds);
}

std::optional<int64_t> Brakes::add(const Limit& limit, std::string_view set_by, Instant now) {
  remove(limit.of, limit.name);
  if (brakes_.size() >= kMost) return std::nullopt;
  Brake& brake = brakes_[++last_id_];
  brake.status.id = last_id_;
  brake.status.limit = limit;
  brake.status.set_by = set_by;
  brake.requests.per_s = limit.requests_per_s;
  brake.requests.left = brake.requests.most();
  brake.bytes.per_s = limit.bytes_per_s;
  brake.bytes.left = brake.bytes.most();
  brake.filled_at = now;
  if (limit.lasts_ms > 0) brake.ends_at = now.plus_ms(limit.lasts_ms);
  return last_id_;
}

bool Brakes::remove(Limit::Of of, std::string_view name) {
  return std::erase_if(brakes_, [&](const auto& entry) {
           const Limit& limit = entry.second.status.limit;
           return limit.of == of && limit.name == name;
         }) > 0;
}

std::vector<LimitStatus> Brakes::list(Instant now) const {
  std::vector<LimitStatus> list;
  for (const auto& [id, brake] : brakes_) {
    list.push_back(brake.status);
    if (brake.ends_at) list.back().left_ms = std::max<int64_t>(0, (brake.ends_at->ns - now.ns) / 1'000'000);
  }
  return list;
}

Brakes::Ids Brakes::for_request(const Requester& client, std::string_view path) const {
  Ids ids;
  for (const auto& [id, brake] : brakes_) {
    const Limit& limit = brake.status.limit;
    const bool holds = limit.of == Limit::Of::client ? client.address == limit.name
                       : limit.of == Limit::Of::user ? client.user == limit.name
                                                     : is_at_or_below(path, limit.name);
    if (holds) ids.push_back(id);
  }
  return ids;
}

// A request may be larger than all that is ever saved up, so bytes may be owed.
bool Brakes::take(const Ids& ids, int64_t bytes, Instant now) {
  bool may_go = true;
  for_each(ids, [&](Brake& brake) {
    const double seconds = static_cast<double>(now.ns - brake.filled_at.ns) / 1e9;
    if (seconds > 0) {
      brake.requests.fill(seconds);
      brake.bytes.fill(seconds);
      brake.filled_at = now;
    }
    may_go = may_go && brake.requests.is_open(1) && brake.bytes.is_open(0);
  });
  if (may_go) force(ids, bytes);
  return may_go;
}

void Brakes::force(const Ids& ids, int64_t bytes) {
  for_each(ids, [&](Brake& brake) {
    ++brake.status.passed;
    brake.requests.spend(1);
  });
  charge(ids, bytes);
}

void Brakes::charge(const Ids& ids, int64_t bytes) {
  for_each(ids, [bytes](Brake& brake) { brake.bytes.spend(static_cast<double>(bytes)); });
}

void Brakes::begins_to_wait(const Ids& ids) {
  for_each(ids, [](Brake& brake) {
    ++brake.status.delayed;
    ++brake.status.waiting;
  });
}

void Brakes::waited(const Ids& ids, int64_t ms) {
  for_each(ids, [ms](Brake& brake) {
    --brake.status.waiting;
    brake.status.longest_wait_ms = std::max(brake.status.longest_wait_ms, ms);
  });
}

void Brakes::tick(Instant now) {
  std::erase_if(brakes_,
                [now](const auto& entry) { return entry.second.ends_at && *entry.second.ends_at <= now; });
}

}  // namespace paddock::insight
