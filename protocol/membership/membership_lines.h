// The lines that describe an ensemble: server.N, group.G, weight.N and version, in zoo.cfg, in a dynamic
// configuration file, or in what servers send each other (docs/protocol/quorum.md 1.3).
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "protocol/base/result.h"
#include "protocol/membership/membership.h"

namespace paddock::zab {

// host:quorum:election[:role][|host:quorum:election...][;[[host:]client][;[host:]secure]], where ';' at the
// end mean nothing.
Result<Member> parse_server_line(ServerId id, std::string_view value);

// Fails for an id with which a server cannot join. The parsers here accept such an id, so that a stored
// configuration that has one still opens, and the member can be removed.
Status check_server_id(ServerId id);

class MembershipLines {
 public:
  static bool is_mine(std::string_view key);

  // Requires: is_mine(key). A fault says what is wrong with this line.
  Status add(std::string_view key, std::string_view value);
  // The whole, checked: groups and weights name members, everybody is in a group if there are groups.
  Result<Membership> finish() const;

 private:
  Status add_group(std::string_view group, std::string_view members);
  Status put_in_groups(Membership& membership) const;

  std::map<ServerId, Member> members_;
  std::map<ServerId, int64_t> groups_;
  std::map<ServerId, int64_t> weights_;
  int64_t version_ = 0;
};

// A whole configuration, one setting a line, as notifications, NEWLEADER and /zookeeper/config carry it.
Result<Membership> parse_membership(std::string_view text);
// Its version alone; 0 if it has none. A notification comes with each, and hardly one is new.
int64_t version_in(std::string_view text);

}  // namespace paddock::zab
