// Estimates the memory that the response to a read will take, before the read is evaluated. The server uses
// it to keep all unsent responses within their bound (server/net/clients/output_budget.h). Values and lists
// that a response shares with the tree take none. Pure.
#pragma once

#include <cstddef>
#include <string_view>

#include "protocol/client/opcode.h"
#include "protocol/client/subtree_read.h"
#include "znode/reads/child_lists.h"
#include "znode/tree.h"

namespace paddock::zookeeper {

struct ResponseEstimate {
  const znode::Tree& tree;
  const znode::ChildLists& lists;
  SessionId session;
  // Up to this sum, each value counts as the largest one that is copied, which saves its lookup.
  size_t guess_bytes = 0;
  // Shared values count too, because they tend to change before they are sent.
  bool counts_shared = false;

  // 0 for a request that is no read. The names of a list count as long as its first one.
  size_t bytes_of(client::OpCode type, std::string_view body);

 private:
  size_t value_bytes(znode::NodeIndex node) const;
  size_t list_bytes(client::OpCode type, std::string_view body) const;
  size_t subtree_bytes(const client::SubtreeQuery& query) const;
};

}  // namespace paddock::zookeeper
