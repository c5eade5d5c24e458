// CatalogRoots: the znodes below which service discovery keeps everything. The agent writes below them, the
// discovery ports read them, and `paddock init` creates them because its clients may not. A value.
#pragma once

#include <array>
#include <string>
#include <utility>

#include "protocol/services/agent_details.h"

namespace paddock::services {

struct CatalogRoots {
  // `base_path`: valid, and not "/".
  explicit CatalogRoots(std::string base_path) : base(std::move(base_path)) {}

  std::array<std::string, 3> all() const { return {base, nodes, known}; }

  std::string base;
  std::string nodes = nodes_path(base);
  std::string known = base + std::string(kKnownSuffix);
};

}  // namespace paddock::services
