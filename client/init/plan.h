// The decisions of `paddock init`: the members and clients after a request, and the commands that put it into
// effect. Pure.
//
// A request can be repeated: it then changes nothing, and returns its commands again. Members change through
// `reconfig`, so the files of a running server never have to be installed again, except for its certificate.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "client/init/inventory.h"

namespace paddock::client::init {

// As the user typed it.
struct Request {
  std::string directory;
  std::vector<std::string> hosts = {};  // a new one becomes a voter
  std::vector<std::string> observers = {};
  std::vector<std::string> removals = {};
  std::vector<std::string> clients = {};
  bool renews = false;  // the certificates of the named hosts and clients, or else all
};

struct Step {
  std::string purpose;
  std::vector<std::string> commands;  // for a POSIX shell in the current directory
};

struct Plan {
  Inventory inventory;
  std::set<std::string> renewals = {};  // the names of hosts and clients
  std::vector<Step> steps = {};
  std::vector<std::string> warnings = {};
};

// `before` is empty at the first run. A fault means that the request is invalid.
Result<Plan> make_plan(const Inventory& before, Request request);

}  // namespace paddock::client::init
