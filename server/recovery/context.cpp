#include "server/recovery/context.h"

#include <chrono>
#include <random>

namespace paddock::recovery {

Context system_context() {
  const auto since_1970 = std::chrono::system_clock::now().time_since_epoch();
  std::random_device device;
  return {store::posix_env(),
          WallTime{std::chrono::duration_cast<std::chrono::milliseconds>(since_1970).count()},
          std::uniform_int_distribution<uint64_t>(1, UINT64_MAX)(device)};
}

znode::Options options_for_any_tree() {
  znode::Options options;
  options.extended_types = true;
  return options;
}

}  // namespace paddock::recovery
