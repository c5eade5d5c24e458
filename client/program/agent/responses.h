// The responses of Consul's API for keys and sessions. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "client/program/agent/requests.h"
#include "client/program/agent/subtree.h"
#include "server/http/messages.h"

namespace paddock::agent {

// Without a final newline, as Consul writes its errors.
http::Response text_response(int status, std::string text);
http::Response json_response(std::string json);
http::Response no_leader_response();
http::Response denied_response();

// Changes the headers of a read to say that its server has had no leader for so long.
void mark_stale(http::Response& response, int64_t age_ms);

// `subtree`: a snapshot of the request's scope. Keys that an ACL hides are left out.
http::Response render_keys(const ReadKeys& read, const Layout& layout, const Subtree& subtree);
// `zxid`: of the multi, if there was one. `stale_ms`: as for mark_stale(), if the read is stale.
http::Response render_txn(const KeyTxnResult& result, int64_t zxid, bool is_read_only,
                          std::optional<int64_t> stale_ms = std::nullopt);

// Unlike Subtree::index(), renewals and holds do not raise it.
int64_t index_of_sessions(const Subtree& sessions);
http::Response render_sessions(const ReadSessions& read, const Subtree& sessions);

// `reads`: what the command was planned from.
http::Response render_verdict(const Command& command, Verdict verdict, const Layout& layout,
                              const Reads& reads);

}  // namespace paddock::agent
