// Membership of a group, in one with kazoo's Party or Curator's GroupMember.
#pragma once

#include <string>
#include <vector>

#include "client/recipes/persistent_node.h"
#include "client/recipes/watch.h"

namespace paddock::recipes {

enum class GroupLayout {
  kazoo,    // <path>/<guid>__party__ holds the member's identifier
  curator,  // <path>/<identifier>: there is one of each
};

// A member for as long as it exists, through lost sessions.
class Member {
 public:
  Member(ClientPtr zk, const std::string& path, const std::string& identifier,
         GroupLayout layout = GroupLayout::kazoo, Parents parents = Parents::by_layout,
         IfTaken if_taken = IfTaken::wait);

  bool is_present() const { return node_.is_present(); }
  // As PersistentNode::until_present.
  Async<Outcome<Nothing>> until_present(Limits limits = {}) { return node_.until_present(std::move(limits)); }
  // As PersistentNode::cleaned_up.
  std::stop_token cleaned_up() const { return node_.cleaned_up(); }

 private:
  PersistentNode node_;
};

// The identifiers of all, sorted. A group that nobody has joined yet is empty.
Async<Outcome<std::vector<std::string>>> members(ClientPtr zk, std::string path, Limits limits = {},
                                                 GroupLayout layout = GroupLayout::kazoo);

// Calls `tell` with the result of members(), now and after each change. It reads each member's node only
// once, so a change costs the same number of requests in a group of any size. Errors and threads: as for
// ChildrenWatch.
class MembersWatch {
 public:
  using Tell = std::function<void(const std::vector<std::string>&)>;
  MembersWatch(ClientPtr zk, std::string path, GroupLayout layout, Tell tell,
               OnWatchError on_error = nullptr);

 private:
  Background background_;
};

}  // namespace paddock::recipes
