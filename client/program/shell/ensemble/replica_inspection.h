// Collects what `paddock health` needs to compare the data of an ensemble with Apache ZooKeeper members. It
// changes no node, but it opens a session on each Apache follower, so that there is a transaction to check.
#pragma once

#include <cstdint>
#include <vector>

#include "client/program/shell/connection.h"
#include "protocol/reports/replica_comparison.h"

namespace paddock::client::shell {

// Empty unless an Apache ZooKeeper server and at least one other server have a role in an ensemble.
// `admin_port`: where to ask a server that refuses a four-letter word, or 0. Never fails: what a server does
// not reveal is missing from its entry.
std::vector<reports::Replica> inspect_replicas(const std::vector<reports::ServerReport>& reports,
                                               const std::vector<HostPort>& given,
                                               const ConnectionOptions& options, uint16_t admin_port);

}  // namespace paddock::client::shell
