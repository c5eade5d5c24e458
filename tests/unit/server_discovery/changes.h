// A catalog that is fed by hand, with one transaction for each call.
#pragma once

#include <fmt/format.h>

#include <string>

#include "server/discovery/catalog.h"

namespace paddock::catalog {

inline std::string instance_text(const std::string& address = "10.0.0.1", const std::string& more = "",
                                 int port = 80) {
  return fmt::format(R"({{"name":"n","id":"i","address":"{}","port":{}{}}})", address, port, more);
}
inline constexpr const char* kDisabled = R"(,"enabled":false)";
inline constexpr const char* kTagged = R"(,"payload":{"tags":["V1.2"]})";
inline constexpr const char* kOfAgent = R"(,"payload":{"consul":{"ID":"i","Node":"host"}})";

inline UpdateBatch empty_snapshot(int64_t zxid = 1) {
  UpdateBatch batch;
  batch.snapshot_zxid = zxid;
  batch.snapshot_nodes = 1;
  batch.nodes = {{"", "", zxid, true, true}};
  return batch;
}

struct FedCatalog {
  FedCatalog() { catalog.apply(empty_snapshot()); }

  CatalogChanges change(NodeUpdate node) {
    UpdateBatch batch;
    node.zxid = ++zxid;
    batch.nodes = {std::move(node)};
    return catalog.apply(batch);
  }
  CatalogChanges put(const std::string& service, const std::string& id,
                     const std::string& data = instance_text()) {
    change({service, "", 0, true, true});
    return change({service, id, 0, true, true, 2, data});
  }
  CatalogChanges copy(const std::string& service, const std::string& id, bool exists = true) {
    return change({service, id, 0, exists, exists, 2, instance_text("10.0.0.1", kOfAgent), true});
  }
  CatalogChanges remove(const std::string& service, const std::string& id = "") {
    return change({service, id});
  }

  Catalog catalog;
  int64_t zxid = 1;
};

}  // namespace paddock::catalog
