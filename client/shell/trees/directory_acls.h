// DirectoryAcls: the ACLs of a tree that is a folder of files (directory_tree.h), in its file ".acl": a list
// as in json_tree.h, of paths and ACLs. Nodes that it does not name are open to everybody. Without the file
// nothing is known of any.
#pragma once

#include <filesystem>
#include <map>
#include <string>
#include <vector>

#include "client/client.h"
#include "protocol/base/result.h"

namespace paddock::client::shell {

class DirectoryAcls {
 public:
  explicit DirectoryAcls(const std::filesystem::path& folder) : file_(folder / ".acl") {}

  // Reads the ACLs of the subtree at `top`, if the file exists. Fails if it cannot be read.
  Status load(std::string_view top = {});
  // Replaces the file.
  Status save() const;

  // Empty: unknown. `path`: below the root of the tree.
  std::vector<OwnedAcl> of(const std::string& path) const;
  void put(const std::string& path, const std::vector<OwnedAcl>& acl);

 private:
  const std::filesystem::path file_;
  bool known_ = false;
  std::map<std::string, std::vector<OwnedAcl>> acls_;  // those that are not open
};

}  // namespace paddock::client::shell
