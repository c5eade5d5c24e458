// Numbers: reads an operator's numbers one after the other and keeps the first fault, so that a translation
// reads like a list. Owner: a call of settings_of().
#pragma once

#include <cstdint>

#include "protocol/base/result.h"
#include "server/config/config.h"

namespace paddock {

class Numbers {
 public:
  // `config` must outlive it.
  explicit Numbers(const config::Config& config) : config_(config) {}

  // After a fault these return a valid value: the default, or 0 for a share.
  int64_t get(config::NumberKey key);
  int64_t get(config::ComputedNumberKey key, int64_t otherwise);
  int32_t get_int(config::NumberKey key) { return static_cast<int32_t>(get(key)); }
  size_t get_size(config::NumberKey key) { return static_cast<size_t>(get(key)); }
  double get_share(config::ShareKey key);
  const Status& status() const { return status_; }

 private:
  const config::Config& config_;
  Status status_ = ok_status();
};

}  // namespace paddock
