// Which servers are to give clients to others so that all have the same number, with as few moves as that
// takes. Pure.
#pragma once

#include <cstdint>
#include <vector>

namespace paddock::client::shell {

// The share of each server, in their order. Where clients do not divide evenly, those that have most keep one
// more. Who has more than its share lets the rest go.
std::vector<int64_t> even_shares(const std::vector<int64_t>& clients);

}  // namespace paddock::client::shell
