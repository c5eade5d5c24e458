#include "client/program/shell/trees/export.h"

#include <type_traits>
#include <utility>

#include "client/program/shell/trees/directory_tree.h"
#include "client/program/shell/trees/json_tree.h"
#include "protocol/base/paths.h"

namespace paddock::client::shell {
namespace {

// Finds the nodes that are open, like their parents.
class OpenAncestors {
 public:
  explicit OpenAncestors(bool has_open_parent) : has_open_parent_(has_open_parent) {}

  bool is_implied(const tree::Node& node) {
    while (!paths_.empty() && !is_at_or_below(node.path, paths_.back())) paths_.pop_back();
    if (node.acl != tree::open_acl()) return false;
    const bool is_parent_open = node.path.empty()
                                    ? has_open_parent_
                                    : !paths_.empty() && paths_.back().size() == node.path.rfind('/');
    paths_.push_back(node.path);
    return is_parent_open;
  }

 private:
  const bool has_open_parent_;
  std::vector<std::string> paths_;
};

template <class Sink>
tree::Report export_to(Sink& sink, Shell& shell, const tree::Source& source, Guards& guards,
                       const tree::Policy& policy, const Export& request) {
  constexpr bool kIsDirectory = std::is_same_v<Sink, DirectorySink>;
  OpenAncestors open_ancestors(request.has_open_parent);
  tree::Tally masked;
  tree::Error error = source([&](tree::Node&& node) {
    if (node.state == tree::State::omitted) return reported(sink.put(node, false));
    const bool is_protected = !guards.add(node).empty() || tree::is_protected(node.acl);
    const bool is_recorded = policy.replaces_acls || (policy.acls && !open_ancestors.is_implied(node));
    if (is_recorded && tree::has_masked_digest(node.acl) &&
        (policy.replaces_acls || tree::is_protected(node.acl)))
      masked.add(tree::path_in("/", node.path));
    if constexpr (kIsDirectory) {
      if ((is_recorded && !node.acl.empty()) || (policy.acls && !node.guard.empty())) sink.require_acls();
    } else {
      if (!is_recorded) node.acl.clear();
      if (!policy.acls) node.guard.clear();
    }
    return reported(sink.put(node, is_protected));
  });
  if constexpr (kIsDirectory) {
    if (!error && policy.is_source_whole && !policy.is_source_whole()) sink.keep_rest();
  }
  if (!error) error = reported(sink.finish());
  if (!error && masked.count > 0) {
    shell.complain("Warning: a load cannot use the masked digests of " + masked.text() +
                   ". Export with a login that has ADMIN there (--digest)");
  }
  tree::Report report = sink.counts();
  if (const tree::Tally exposed = std::exchange(report.exposed, {}); exposed.count > 0) {
    shell.complain("Warning: all users of this machine can read data that ACLs protect in " + exposed.text() +
                   ". Restrict it with chmod go-rwx");
  }
  report.error = std::move(error);
  return report;
}

}  // namespace

tree::Report export_tree(Shell& shell, const tree::Source& source, Guards& guards, const tree::Policy& policy,
                         const Export& request) {
  if (request.to.kind == Place::Kind::json) {
    JsonSink sink(shell, request.to.path, request.is_public);
    return export_to(sink, shell, source, guards, policy, request);
  }
  DirectorySink sink(shell, request.to.path,
                     {policy.overwrites, policy.deletes, policy.replaces_acls, request.is_recursive,
                      request.is_public, !policy.acls});
  return export_to(sink, shell, source, guards, policy, request);
}

}  // namespace paddock::client::shell
