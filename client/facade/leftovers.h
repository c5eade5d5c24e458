// Leftovers are the nodes of locks and members that the server has refused to delete. Each one blocks its
// lock, so it is reported, and its deletion is retried until that succeeds or the session ends.
//
// Owner: the Backend. Thread rule: the client's thread.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "client/coroutine.h"

namespace paddock::facade {

class Leftovers {
 public:
  Leftovers(const client::ClientPtr& zk, std::function<void(const std::string& warning)> warn);

  bool is_empty() const;
  // Retries the nodes in these directories now. Returns the server's error if one remains.
  client::Async<client::Outcome<client::Nothing>> clear(const std::vector<std::string>& directories,
                                                        client::Limits limits);

 private:
  struct Nodes;
  const std::shared_ptr<Nodes> nodes_;
  const client::Subscription refusals_;
};

// What the user can do about a leftover.
inline constexpr std::string_view kLeftoverRemedy =
    "it stays until the ACL of its directory allows the deletion, or the session ends";

}  // namespace paddock::facade
