// Unfinished: a submitted request whose transaction has not been applied yet, with its own copy of the body.
#pragma once

#include <cstdint>
#include <string>

#include "protocol/txn/txn.h"
#include "server/replica/requests/submission.h"

namespace paddock::replica {

struct Unfinished {
  Submission submission;  // its `body` is not valid
  std::string body;
};

// Whether a transaction has the session and cxid of a write. The leader expires a session with cxid 0, which
// a client may also use as an xid.
inline bool is_transaction_of(const Submission& write, const txn::TxnHeader& header) {
  const bool closes = header.type == static_cast<int32_t>(client::OpCode::close_session);
  return write.session.value == header.session_id && write.cxid.value == header.cxid &&
         (!closes || write.type == client::OpCode::close_session);
}

}  // namespace paddock::replica
