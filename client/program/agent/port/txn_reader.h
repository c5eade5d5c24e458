// TxnReader: answers a transaction without writes from one subtree read, so that it never conflicts and can
// be stale. If the server declines that read, the writer commits the transaction as a multi of checks.
//
// Owner: the store service. Thread: the client's executor, which must have stopped before it is destroyed.
#pragma once

#include <cstdint>
#include <map>

#include "client/program/agent/port/writer.h"

namespace paddock::agent {

class TxnReader {
 public:
  // All three must outlive it.
  TxnReader(Connection& connection, const Layout& layout, Writer& writer)
      : connection_(connection), layout_(layout), writer_(writer) {}

  // Requires: txn.is_read_only().
  void submit(KeyTxn txn, Respond respond);
  void tick(bool is_stopping);

 private:
  struct Pending {
    KeyTxn txn;
    Respond respond;
    Instant deadline;
    Connection::Source source = {};  // that has been asked
  };

  void start(uint64_t id, Pending& pending);
  void answer(Pending pending, const std::vector<Subtree>& subtrees);

  Connection& connection_;
  const Layout& layout_;
  Writer& writer_;
  std::map<uint64_t, Pending> pending_;
  uint64_t last_id_ = 0;
};

}  // namespace paddock::agent
