// The fields of a service's instances, and the registration behind Python's InstanceRegistration.
//
// An instance is its address, its port, the number of its tags and those, then the number of its metadata's
// entries and the key and value of each.
#pragma once

#include <paddock/paddock.h>

#include <atomic>
#include <shared_mutex>
#include <stop_token>
#include <utility>
#include <vector>

#include "client/python/native/operation.h"

namespace paddock::python {

Fields instance_fields(const std::vector<InstanceInfo>& instances);
// The instance that begins at fields[first].
InstanceInfo instance_of(const Fields& fields, size_t first);

// Lets any thread end a registration while others set its health. Owner: shared by their operations.
class SharedInstance {
 public:
  explicit SharedInstance(InstanceRegistration registration) : registration_(std::move(registration)) {}

  // Does not block. The latest wish counts, in whichever order the threads then run write_health().
  void wish_health(bool is_healthy) { is_healthy_ = is_healthy; }
  Expected<> write_health(const Timeout& timeout);
  // Ends the running write_health() calls with Errc::closed, and then the registration.
  void end();

 private:
  std::atomic<bool> is_healthy_ = true;
  std::stop_source ending_;
  std::shared_mutex mutex_;  // guards `registration_`
  InstanceRegistration registration_;
};

}  // namespace paddock::python
