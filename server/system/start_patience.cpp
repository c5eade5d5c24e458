#include "server/system/start_patience.h"

#include <cerrno>
#include <thread>

#include "server/logging/logger.h"

namespace paddock {
namespace {

constexpr std::chrono::milliseconds kPortPause{10};

bool is_taken(const Fault& fault) {
  return fault.error_number == EADDRINUSE;
}

}  // namespace

void tell_of_wait(std::string_view what) {
  logging::warn("waiting", {{"seconds", kStartPatience.count()}, {"reason", what}});
}

Status listen_patiently(const std::function<Status()>& listen) {
  const auto deadline = std::chrono::steady_clock::now() + kStartPatience;
  Status listening = listen();
  if (!listening && is_taken(listening.fault())) tell_of_wait(listening.fault().message);
  while (!listening && is_taken(listening.fault()) && std::chrono::steady_clock::now() < deadline) {
    std::this_thread::sleep_for(kPortPause);
    listening = listen();
  }
  return listening;
}

}  // namespace paddock
