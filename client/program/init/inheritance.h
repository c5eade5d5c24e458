// Decides which of the operator's edits to the members' files an added server gets. Pure.
//
// A file with settings is compared key by key, so layout, order and comments do not matter. Other files are
// compared as a whole. The keys that `paddock init` and install.sh maintain are never inherited, because an
// edited file has them as they were at the time of the edit.
#pragma once

#include <array>
#include <string>
#include <string_view>
#include <vector>

#include "client/program/init/inventory.h"

namespace paddock::client::init {

// The names of files in a server's directory.
inline constexpr std::array<std::string_view, 7> kInheritedFiles = {
    "zoo.cfg",        "admin.profile",  "backup.env",          "both-cas.pem",
    "servers-ca.pem", "session-secret", "revoked-certificates"};

struct MemberFile {
  std::string host;
  std::string generated;
  std::string present;  // in UTF-8
};

// The lists have keys but no values, which may be secret.
struct Inheritance {
  std::string text;                    // the added server's present text with the shared edits
  std::vector<std::string> shared;     // the edits that all members have, and that it lacked
  std::vector<std::string> differing;  // as "KEY (edited for zk1, zk2)", unless it has an edit of its own
};

// `name` is one of kInheritedFiles. `members` may be empty.
Inheritance inherit_edits(std::string_view name, const MemberFile& added,
                          const std::vector<MemberFile>& members, const Inventory& inventory);

}  // namespace paddock::client::init
