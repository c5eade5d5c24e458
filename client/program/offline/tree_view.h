// What the snapshot command shows of a stored state: nodes in tree order, and a summary of them. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "client/program/shell/trees/subtree.h"
#include "znode/state.h"

namespace paddock::client::tools {

// `path` and what is below it. Requires: it is there.
tree::Nodes nodes_of(const znode::Tree& tree, const std::string& path, const tree::WalkLimits& limits = {});

struct TreeSummary {
  size_t nodes = 0;
  size_t ephemerals = 0;
  int64_t data_bytes = 0;
  // By path and number, the largest first; none with 0.
  std::vector<std::pair<std::string, int64_t>> most_data;
  std::vector<std::pair<std::string, int64_t>> most_children;
};

// `rows`: how many of the largest.
TreeSummary summary_of(const tree::Nodes& nodes, size_t rows);

}  // namespace paddock::client::tools
