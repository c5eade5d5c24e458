#include "client/python/native/service_calls.h"

#include <chrono>
#include <mutex>
#include <string>

namespace paddock::python {

Fields instance_fields(const std::vector<InstanceInfo>& instances) {
  Fields fields;
  for (const auto& [address, port, tags, metadata] : instances) {
    fields.insert(fields.end(), {address, std::to_string(port), std::to_string(tags.size())});
    fields.insert(fields.end(), tags.begin(), tags.end());
    fields.push_back(std::to_string(metadata.size()));
    for (const auto& [key, value] : metadata) fields.insert(fields.end(), {key, value});
  }
  return fields;
}

InstanceInfo instance_of(const Fields& fields, size_t first) {
  const auto text = [&] { return fields.at(first++); };
  const auto number = [&] { return std::stoi(text()); };
  InstanceInfo instance{text(), number()};  // the elements of a braced list are evaluated in order
  for (int tags = number(); tags > 0; --tags) instance.tags.push_back(text());
  for (int entries = number(); entries > 0; --entries) instance.metadata.insert({text(), text()});
  return instance;
}

Expected<> SharedInstance::write_health(const Timeout& timeout) {
  std::stop_source stop;
  const auto request_stop = [&stop] { stop.request_stop(); };
  const std::stop_callback at_stop(timeout.stop, request_stop);
  const std::stop_callback at_end(ending_.get_token(), request_stop);
  const std::shared_lock guard(mutex_);
  bool written = is_healthy_;
  Expected<> result = registration_.set_healthy(written, {timeout.duration, stop.get_token()});
  // This thread may have overwritten a later wish. The client keeps a health that it has no time to write.
  while (written != is_healthy_) {
    written = !written;
    static_cast<void>(registration_.set_healthy(written, std::chrono::seconds(0)));
  }
  return ending_.stop_requested() ? InstanceRegistration().set_healthy(written) : result;
}

void SharedInstance::end() {
  ending_.request_stop();
  const std::scoped_lock guard(mutex_);
  registration_ = {};
}

}  // namespace paddock::python
