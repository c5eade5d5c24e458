#include "server/admin/service/disk_monitor.h"

#include <chrono>
#include <condition_variable>
#include <mutex>
#include <thread>
#include <utility>

namespace paddock {

struct DiskMonitor::Shared {
  std::mutex mutex;  // protects all of it
  std::condition_variable changed;
  bool is_stopped = false;
  bool is_requested = false;
  Volumes volumes;
};

DiskMonitor::DiskMonitor(std::string data_directory, std::string log_directory)
    : shared_(std::make_shared<Shared>()) {
  const auto measure = [data = std::move(data_directory), log = std::move(log_directory)] {
    return Volumes{disk_space(data), disk_space(log)};
  };
  shared_->volumes = measure();
  std::thread([shared = shared_, measure] {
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
  return shared_->volumes;
}

DiskSpace DiskMonitor::fullest() const {
  // A volume of unknown size comes last.
  const auto free_share = [](const DiskSpace& space) {
    return space.bytes > 0 ? static_cast<double>(space.free_bytes) / static_cast<double>(space.bytes) : 2.0;
  };
  const Volumes both = volumes();
  return free_share(both.log) < free_share(both.data) ? both.log : both.data;
}

void DiskMonitor::refresh() {
  const std::scoped_lock lock(shared_->mutex);
  shared_->is_requested = true;
  shared_->changed.notify_all();
}

}  // namespace paddock
