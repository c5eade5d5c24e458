// Contenders: the service Lock, and the unary calls of the service Election. They are made of ordinary
// requests with the caller's identity, so permissions, quotas and elections apply to them as to any client.
//
// Owner: Service.
//
// Invariants
// 1. Lock and Campaign succeed only if their key exists, and no key of the name is older.
// 2. A waiting call watches only its own key and its predecessor's, so a release wakes one call.
// 3. A call that ends while it waits makes one attempt to delete its key. A later attempt could delete a key
//    that the client has meanwhile acquired through another server.
#pragma once

#include <memory>

#include "server/etcd/extension.h"

namespace paddock::etcd {

std::unique_ptr<Extension> make_contenders(ExtensionHost& host);

}  // namespace paddock::etcd
