// ServiceNames: the children of the base path. A query names a service in any letter case, and finds its
// znodes here. A one-time watch marks the list as outdated, and it is read again only when a query needs it.
//
// Owner: the catalog service. Thread: the client's executor, which must have stopped before it is destroyed.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "client/program/agent/port/connection.h"

namespace paddock::agent {

class ServiceNames {
 public:
  // `changed` is called when the list has been read, and when it has become outdated.
  ServiceNames(Connection& connection, const std::string& base, bool allows_stale,
               std::function<void()> changed);

  // True if the list is as new as the server's last response. Otherwise it starts to read the list.
  bool refresh();
  // `name`: in lower case.
  std::vector<std::string> spellings_of(const std::string& name) const;
  // The base znode, if it exists, without its data.
  const Subtree& base() const { return base_; }

 private:
  enum class State : uint8_t { outdated, reading, current };

  void take(const client::Outcome<client::Children>& children);

  Connection& connection_;
  const bool allows_stale_;
  const std::function<void()> changed_;
  const client::Subscription events_;
  Subtree base_;
  std::map<std::string, std::vector<std::string>> spellings_;
  Connection::Source source_;
  State state_ = State::outdated;
  uint64_t read_number_ = 0;
  std::optional<Instant> retry_at_;  // after a read that has left no watch
};

}  // namespace paddock::agent
