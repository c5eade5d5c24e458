// The optional features of this build. scripts/cmake/PaddockDependencies.cmake selects them. Any thread.
#pragma once

#include <string_view>

namespace paddock {

// Whether service discovery has its DNS port.
bool is_built_with_dns();
// One line for each feature that was left out, for --version and --check. Empty in a complete build.
std::string_view omitted_features();

}  // namespace paddock
