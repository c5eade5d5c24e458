// CatalogPaths: the znodes that make up the catalog. Pure.
//
//   <base>/SERVICE/ID                    an instance; ephemeral, unless a Curator client chooses otherwise
//   <base>-nodes/NODE                    the node of a running agent; ephemeral
//   <base>-known/instances/SERVICE/ID    a persistent copy of an agent's instance
//   <base>-known/nodes/NODE              a persistent copy of its node
//
// A copy is shown, as failed, only while its original does not exist. The agents write the copies
// (client/program/agent/port/known_copies.h). Whoever removes a copy that may be shown also sets the data of
// its parent. That mzxid is part of the index, and the parent's pzxid need not be, so that the copies of a
// running agent wake no query.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "protocol/base/paths.h"
#include "protocol/services/catalog_roots.h"
#include "server/discovery/service.h"

namespace paddock::catalog {

struct CatalogPaths : services::CatalogRoots {
  // As in NodeUpdate. The views point into the path.
  struct Place {
    std::string_view service;
    std::string_view id;
    bool is_copy = false;
  };

  using CatalogRoots::CatalogRoots;

  // Nothing if the znode is not part of the catalog.
  std::optional<Place> locate(std::string_view path) const {
    if (!path.starts_with(base)) return std::nullopt;
    if (path == base) return Place{};
    if (path == nodes || path == known_nodes) return Place{kNodesService, {}, path == known_nodes};
    const std::string_view parent = parent_path(path);
    const std::string_view name = last_component(path);
    if (parent == nodes || parent == known_nodes) return Place{kNodesService, name, parent == known_nodes};
    if (parent == base || parent == known_instances) return Place{name, {}, parent == known_instances};
    const std::string_view top = parent_path(parent);
    if (top == base || top == known_instances) return Place{last_component(parent), name, top != base};
    return std::nullopt;
  }

  std::string known_instances = known + "/instances";
  std::string known_nodes = known + "/nodes";
};

}  // namespace paddock::catalog
