// Consul's transactions on keys (PUT /v1/txn): the request and its result. store.h plans them. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "client/program/agent/subtree.h"

namespace paddock::agent {

// Consul's limits.
inline constexpr size_t kMaxTxnOperations = 128;
inline constexpr size_t kMaxTxnBodyBytes = 512 << 10;

struct KeyOperation {
  enum class Verb : uint8_t {
    set,
    cas,
    lock,
    unlock,
    remove,
    remove_cas,
    remove_tree,
    // These do not write.
    get,
    get_or_empty,
    get_tree,
    check_index,
    check_session,
    check_not_exists,
  };
  Verb verb = Verb::get;
  std::string key = {};
  std::string value = {};
  uint64_t flags = 0;
  uint64_t index = 0;
  std::string session = {};

  bool is_recursive() const { return verb == Verb::remove_tree || verb == Verb::get_tree; }
};

struct KeyTxn {
  std::vector<KeyOperation> operations;
  bool allows_stale = false;

  bool is_read_only() const;
  std::string common_prefix() const;
  // The znodes that one of its operations reads.
  Scope scope_of(const KeyOperation& operation, const Layout& layout) const;
};

struct KeyTxnResult {
  struct Entry {
    std::string key;
    KeyEntry entry = {};
    client::Stat stat = {};  // its zxids may be Transaction::kOwnZxid
  };
  struct Error {
    size_t operation = 0;
    std::string message;
  };
  std::vector<Entry> entries;
  std::vector<Error> errors;  // if there is one, nothing is written
};

// Adds the operations that can never succeed to `errors`. Throws Refusal (json.h) for a malformed body.
KeyTxn parse_key_txn(std::string_view body, std::vector<KeyTxnResult::Error>& errors);
// Throws Refusal if the paths of the key and of all its parents would not fit into one multi.
void check_key_length(std::string_view key);

}  // namespace paddock::agent
