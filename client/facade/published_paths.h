// PublishedPaths are the nodes of registered instances, with their two ancestors. They are exempt from
// ConnectOptions::private_nodes, because the discovery ports show only what everyone may read. Any other node
// below the same base stays private.
//
// Owner: the Backend. Thread rule: the client's thread.
#pragma once

#include <map>
#include <stop_token>
#include <string>
#include <vector>

#include "client/acl.h"

namespace paddock::facade {

class PublishedPaths {
 public:
  // The paths count until `cleaned_up` fires, because a creation may be in flight until then.
  void add(const std::string& instance, const std::stop_token& cleaned_up);
  // The ACLs of `paddock service register`. Empty for a path that is not published.
  std::vector<client::OwnedAcl> acl_for(const std::string& path) const;

 private:
  std::multimap<std::string, std::stop_token> instances_;
};

}  // namespace paddock::facade
