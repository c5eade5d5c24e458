#include "server/admin/service/disk_monitor.h"

#include <pthread.h>

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <mutex>
#include <thread>
#include <utility>

#include "protocol/reports/health.h"

namespace paddock {

struct DiskMonitor::Shared {
  std::mutex mutex;  // protects all of it
  std::condition_variable changed;
  bool is_stopped = false;
  bool is_requested = false;
  Volumes volumes;
  int64_t data_warning_bytes = 0;
  int64_t log_warning_bytes = 0;
};

DiskMonitor::DiskMonitor(std::string data_directory, std::string log_directory)
    : shared_(std::make_shared<Shared>()) {
  const auto measure = [data = std::move(data_directory), log = std::move(log_directory)] {
    return Volumes{{disk_space(data)}, {disk_space(log)}};
  };
  shared_->volumes = measure();
  std::thread([shared = shared_, measure] {
    ::pthread_setname_np(::pthread_self(), "paddock-space");
    std::unique_lock lock(shared->mutex);
    while (true) {
      shared->changed.wait_for(lock, std::chrono::seconds(1),
                               [&] { return shared->is_stopped || shared->is_requested; });
      if (shared->is_stopped) return;
      shared->is_requested = false;
      lock.unlock();
      const Volumes volumes = measure();
      lock.lock();
      shared->volumes = volumes;
    }
  }).detach();
}

DiskMonitor::~DiskMonitor() {
  const std::scoped_lock lock(shared_->mutex);
  shared_->is_stopped = true;
  shared_->changed.notify_all();
}

DiskMonitor::Volumes DiskMonitor::volumes() const {
  const std::scoped_lock lock(shared_->mutex);
  Volumes both = shared_->volumes;
  both.data.warning_bytes =
      std::max(shared_->data_warning_bytes, reports::least_disk_warning(both.data.bytes));
  both.log.warning_bytes = std::max(shared_->log_warning_bytes, reports::least_disk_warning(both.log.bytes));
  return both;
}

DiskMonitor::Volume DiskMonitor::fullest() const {
  const auto rank = [](const Volume& volume) {
    if (volume.bytes <= 0) return std::pair(true, 2.0);  // a volume of unknown size comes last
    return std::pair(volume.free_bytes >= volume.warning_bytes,
                     static_cast<double>(volume.free_bytes) / static_cast<double>(volume.bytes));
  };
  const Volumes both = volumes();
  return rank(both.log) < rank(both.data) ? both.log : both.data;
}

void DiskMonitor::set_warning_levels(int64_t data_bytes, int64_t log_bytes) {
  const std::scoped_lock lock(shared_->mutex);
  shared_->data_warning_bytes = data_bytes;
  shared_->log_warning_bytes = log_bytes;
}

void DiskMonitor::refresh() {
  const std::scoped_lock lock(shared_->mutex);
  shared_->is_requested = true;
  shared_->changed.notify_all();
}

}  // namespace paddock
