// ServiceNames: the children of the base path. A query names a service in any letter case, and finds its
// znodes here. A one-time watch marks the list as outdated, and it is read again only when a query needs it.
// If a name has several spellings, their ACLs decide which are hidden (protocol/services/name_owner.h). No
// event reports a changed ACL, so the list is then also outdated after five seconds.
//
// Owner: the catalog service. Thread: the client's executor, which must have stopped before it is destroyed.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "client/program/agent/port/connection.h"
#include "protocol/services/name_owner.h"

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
  // The names that another spelling has reserved.
  const std::set<std::string>& hidden() const { return hidden_; }
  // The base znode, if it exists, without its data.
  const Subtree& base() const { return base_; }

 private:
  enum class State : uint8_t { outdated, reading, current };

  void take(const client::Outcome<client::Children>& children);
  void read_owners();
  void take_owners();

  Connection& connection_;
  const bool allows_stale_;
  const std::function<void()> changed_;
  const client::Subscription events_;
  Subtree base_;
  std::map<std::string, std::vector<std::string>> spellings_;
  std::map<std::string, services::NameOwner> owners_;  // of the names with several spellings
  size_t awaited_acls_ = 0;
  std::set<std::string> hidden_;
  Connection::Source source_;
  State state_ = State::outdated;
  uint64_t read_number_ = 0;
  std::optional<Instant> retry_at_;  // after a read whose result no watch covers
};

}  // namespace paddock::agent
