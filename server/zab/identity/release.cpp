#include "server/zab/identity/release.h"

#include <fmt/format.h>

namespace paddock::zab {
namespace {

constexpr int32_t kMinorReleases = 100;
static_assert(PADDOCK_RELEASE % kMinorReleases != 0, "set kPreviousRelease to the last minor release");
constexpr int32_t kPreviousRelease = PADDOCK_RELEASE - 1;

}  // namespace

int32_t this_release() {
  return PADDOCK_RELEASE;
}

bool is_too_old(int32_t release) {
  return release < kPreviousRelease;
}

int32_t release_after(int32_t release) {
  return release == kRelease06OrEarlier ? kRelease07Or08 - 1 : release + 1;
}

std::string release_name(int32_t release) {
  if (release == kRelease06OrEarlier) return "0.6 or earlier";
  return fmt::format("{}.{}", release / kMinorReleases, release % kMinorReleases);
}

std::string describe_old_release(int32_t release) {
  return fmt::format("Paddock {}, and this server needs {} or later", release_name(release),
                     release_name(kPreviousRelease));
}

}  // namespace paddock::zab
