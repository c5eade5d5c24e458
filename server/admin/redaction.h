// Redaction: removes from diagnostics what a caller could not learn on the client port: protected paths, user
// names and session ids. See Permission::see_everything. With Permission::see_sessions, the users and session
// ids of ZooKeeper's clients remain. etcd's keys and users, and the free texts of events, are still removed.
//
// Owner: one request. Threads: the replica's thread, because it reads the tree.
#pragma once

#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "server/admin/server_view.h"

namespace paddock::admin {

class Redaction {
 public:
  // `view` must outlive it.
  Redaction(const ServerView& view, Caller caller);

  // False: the caller may see everything, and the functions below return their argument.
  bool is_needed() const { return is_needed_; }

  insight::Samples apply(insight::Samples samples);
  std::vector<insight::SlowRequest> apply(std::vector<insight::SlowRequest> requests);
  std::vector<logging::Event> apply(std::vector<logging::Event> events);
  std::vector<insight::LimitStatus> apply(std::vector<insight::LimitStatus> limits);

 private:
  using Requester = std::shared_ptr<const insight::Requester>;

  const std::string& visible(const std::string& path);
  bool shows_user(std::string_view user) const;
  Requester visible(const Requester& client);

  const ServerView& view_;
  const Caller caller_;
  const bool is_needed_;
  const bool shows_sessions_;
  std::unordered_map<std::string, std::string> paths_;
  std::unordered_map<Requester, Requester> clients_;
};

}  // namespace paddock::admin
