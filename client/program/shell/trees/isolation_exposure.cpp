#include "client/program/shell/trees/isolation_exposure.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "client/program/tree/apply.h"

namespace paddock::client::shell {
namespace {

using ReadAcl = std::pair<std::vector<OwnedAcl>, Stat>;

std::string top_of(const std::string& path) {
  return path.substr(0, path.find('/', 1));
}

// The ACL is empty if the node is missing or unreadable.
std::vector<Outcome<ReadAcl>> acls_at(Connection& zk, const std::vector<std::string>& paths) {
  return zk.call_each<ReadAcl>(paths.size(), [paths](Client& client, size_t i, Callback<ReadAcl> done) {
    client.get_acl(paths[i], std::move(done));
  });
}

// `top` includes the chroot. Returns nothing if it lies above that.
std::optional<std::vector<OwnedAcl>> top_level_acl(const Seat& seat, const std::string& top) {
  if (!seat.chroot.empty() && seat.chroot != top) return std::nullopt;
  return acls_at(seat.zk, {seat.chroot.empty() ? top : "/"}).front().value.first;
}

// The entries that let somebody read by both ACLs.
std::vector<OwnedAcl> common_readers(const std::vector<OwnedAcl>& a, const std::vector<OwnedAcl>& b) {
  std::vector<OwnedAcl> common;
  if (a.empty() || b.empty()) return common;
  for (const OwnedAcl& entry : a) {
    if (!tree::adds_readers(b, {entry})) common.push_back(entry);
  }
  for (const OwnedAcl& entry : b) {
    if (!tree::adds_readers(a, {entry})) common.push_back(entry);
  }
  return common;
}

bool is_on_server(const Place& place) {
  return place.kind == Place::Kind::here || place.kind == Place::Kind::elsewhere;
}

}  // namespace

IsolationExposure::IsolationExposure(Endpoint& source, Endpoint& destination) : destination_(destination) {
  const bool is_from_server = is_on_server(source.place());
  const bool is_to_server = is_on_server(destination.place());
  if (!is_from_server && !(is_to_server && source.place().kind == Place::Kind::backup)) return;
  Endpoint& origin = is_from_server ? source : destination;
  const Seat seat = origin.seat();
  root_ = is_from_server ? seat.whole_path() : source.place().path;
  const std::string top = top_of(root_);
  const bool stays_below_top = is_to_server && &seat.zk == &destination.seat().zk && top != "/" &&
                               top_of(destination.seat().whole_path()) == top;
  if (stays_below_top) return;
  origin_ = &origin;
  if (root_ == top) return;  // then the top-level nodes are among those that add() gets
  const Acl nobody = {{0, "world", "anyone"}};
  Acl acl = top_level_acl(seat, top).value_or(is_from_server ? nobody : Acl());
  if (tree::adds_readers(acl, tree::open_acl())) guards_[top].acl = std::move(acl);
}

void IsolationExposure::add(const tree::Node& node) {
  if (origin_ == nullptr) return;
  const std::string path = tree::path_in(root_, node.path);
  const std::string top = top_of(path);
  if (path == top) {
    if (top != "/" && tree::adds_readers(node.acl, tree::open_acl())) guards_[top].acl = node.acl;
  } else if (const auto guard = guards_.find(top); guard != guards_.end()) {
    guard->second.nodes.push_back(node.path);
  }
}

bool IsolationExposure::has_protected_nodes() {
  return std::ranges::any_of(guards_, [](const auto& guard) { return !guard.second.nodes.empty(); }) &&
         origin_->is_isolated();
}

std::string IsolationExposure::warning() {
  if (!has_protected_nodes()) return {};
  const Seat to = destination_.seat();
  const bool is_isolated = destination_.is_isolated();
  std::map<std::string, Acl> new_guards;
  const auto guard_above = [&](const std::string& top) -> const Acl& {
    if (!is_isolated) return tree::open_acl();
    const auto [entry, is_new] = new_guards.try_emplace(top);
    if (is_new) entry->second = top_level_acl(to, top).value_or(Acl());
    return entry->second;
  };
  tree::Tally exposed;
  std::string cause;
  for (const auto& [top, guard] : guards_) {
    std::vector<std::string> copies;
    for (const std::string& relative : guard.nodes) {
      if (tree::adds_readers(guard.acl, guard_above(top_of(tree::path_in(to.whole_path(), relative)))))
        copies.push_back(tree::path_in(to.path, relative));
    }
    // An existing node may have kept its own ACL, and a skipped one is missing.
    const auto acls = acls_at(to.zk, copies);
    for (size_t i = 0; i < copies.size(); ++i) {
      const std::string new_top = top_of(to.chroot + copies[i]);
      if (!tree::adds_readers(guard.acl, common_readers(guard_above(new_top), acls[i].value.first))) continue;
      exposed.add(copies[i]);
      if (!cause.empty()) continue;
      // A top-level node above the copy, such as /locks, may have to admit other applications.
      const bool is_top_copied = to.whole_path() == top_of(to.whole_path());
      cause = fmt::format("At the source, the ACL of {} guards it. ", top) +
              (is_isolated ? fmt::format("Restrict {} with setAcl, or move the copy",
                                         is_top_copied ? new_top : "each copied node")
                           : "The destination has no isolation, so restrict each node with setAcl");
    }
  }
  if (exposed.count == 0) return {};
  return fmt::format("Warning: protected data is now readable by others in {}. {}", exposed.text(), cause);
}

}  // namespace paddock::client::shell
