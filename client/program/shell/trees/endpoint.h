// Endpoint: an opened Place, with the connection that it needs. Owner: one command, on the shell's thread.
//
// Failure: a function that returns an exit code has printed the error.
#pragma once

#include <optional>

#include "client/program/shell/trees/json_tree_parser.h"
#include "client/program/shell/trees/place.h"
#include "client/program/shell/trees/same_tree.h"
#include "client/program/shell/trees/sequence_counter.h"
#include "client/program/shell/trees/subtree.h"

namespace paddock::client::shell {

struct SourceOptions {
  bool recursive = true;
  bool acls = false;          // the ACLs are required; a source may deliver them anyway
  bool prefers_acls = false;  // they are wanted if they can be read
  bool exact_acls = true;     // with `acls`: also an ACL that is set during the read is that of its start
  JsonTreeRules rules = {};
  // Gets the subtrees that the source has named but could not read. Without it, the source fails at its end.
  std::vector<std::string>* unread = nullptr;
};

// Checks the arguments that are plain paths with Shell::check_path().
ExitCode check_places(Shell& shell, const Arguments& arguments, PathUse use);

class Endpoint {
 public:
  Endpoint(Shell& shell, Place place) : shell_(shell), place_(std::move(place)) {}

  const Place& place() const { return place_; }
  // Connects if necessary. The other functions require that it has succeeded.
  ExitCode open();
  // Requires: the place is a node.
  Seat seat();
  bool is_on_server() const {
    return place_.kind == Place::Kind::here || place_.kind == Place::Kind::elsewhere;
  }
  // Whether its server has paddock.isolation, if it reveals that. It asks once. Requires: the place is a
  // node.
  std::optional<bool> is_isolated();
  // `whole_path` includes the chroot, and may lie above it. Requires: the place is a node.
  Outcome<std::vector<OwnedAcl>> acl_at(const std::string& whole_path);
  // Makes source() derive sequence counters by this server's rule. Requires: the place is a node.
  ExitCode probe_counters();
  // The endpoint must outlive the source.
  tree::Source source(const SourceOptions& options);
  // After source() has run: clients have changed the tree meanwhile, so nodes may be missing. It has warned.
  bool has_changed() const { return has_changed_; }

 private:
  tree::Error read_server(const SourceOptions& options, const tree::Take& take);
  tree::Error read_directory(const SourceOptions& options, const tree::Take& take);
  tree::Error read_snapshot(const tree::Take& take);

  Shell& shell_;
  const Place place_;
  CounterRule counters_ = CounterRule::zookeeper;
  std::optional<Connection> elsewhere_;
  MakeTransport elsewhere_transport_;
  bool has_asked_for_isolation_ = false;
  std::optional<bool> is_isolated_;
  bool has_changed_ = false;
};

}  // namespace paddock::client::shell
