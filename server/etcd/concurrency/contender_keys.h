// The keys of a lock or an election, as Go's package `concurrency` writes them. Each contender has the key
// "<name>/<lease in hexadecimal>", and the key with the lowest creation revision holds the lock. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "protocol/etcd/messages.h"
#include "server/etcd/extension.h"

namespace paddock::etcd {

class ContenderKeys {
 public:
  explicit ContenderKeys(std::string_view name);

  const std::string& prefix() const { return prefix_; }
  std::string key_of(int64_t lease) const;

  // The requests point into this object. Each asks for one key.
  RangeRequest first() const;
  RangeRequest last_before(int64_t create_revision) const;

 private:
  std::string prefix_;
  std::string end_;
};

bool is_contender_key(std::string_view key, int64_t lease);

// The applied version of a key, or null. Requires: the store is ready.
const Version* find_applied(const Store& store, std::string_view key);

// The failure of an inner call as etcd's Lock and Election services report it: with the status Unknown. Only
// Unavailable is kept, so that clients try another server.
Outcome as_concurrency_error(Outcome inner);

}  // namespace paddock::etcd
