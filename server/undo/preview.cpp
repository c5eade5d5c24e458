#include "server/undo/preview.h"

#include <utility>

#include "protocol/base/paths.h"

namespace paddock::undo {
namespace {

namespace tree = client::tree;
using Kind = console::UndoTarget::Kind;

tree::Error find_point(tree::Session& session, Preview& preview) {
  const console::UndoTarget& target = preview.target;
  preview.at = target.at;
  if (target.at != 0) return {};
  // The deletion may have gone through another server a moment ago.
  if (tree::Error error = tree::sync(session)) return error;
  const int64_t before_zxid = target.zxid == 0 ? 0 : target.zxid + 1;
  if (tree::Error error =
          tree::find_deletion_start(session, target.path, before_zxid, preview.start, preview.limits.nodes))
    return error;
  if (!preview.start.runs.empty() && (target.zxid == 0 || preview.start.deletes_root)) {
    preview.at = preview.start.runs.front().point();
    return {};
  }
  if (preview.start.has_hidden) return tree::Failure{ErrorCode::no_auth, target.path};
  return tree::failure("The change history of this server has no such deletion at or below " + target.path +
                       ". Another server's console or a backup may have it");
}

tree::Error plan_deletion(tree::Session& session, int64_t now_ms, Preview& preview) {
  const std::string& root = preview.target.path;
  if (tree::is_system_path("", root))
    return tree::failure("/zookeeper belongs to the servers and cannot be restored");
  tree::Error error = find_point(session, preview);
  if (error) return error;
  const tree::Policy policy{.root = root,
                            .is_restore = true,
                            .may_add_readers = preview.target.may_add_readers,
                            .overwrites = false,
                            .deletes = false,
                            .repairs = true,
                            .now_ms = now_ms};
  tree::RestoreRequest request{.policy = policy, .zxid = preview.at, .limits = preview.limits};
  request.is_isolated = [&preview] { return preview.is_isolated; };
  error = tree::prepare_restore(session, request, preview.restore);
  if (!error || error->cause != tree::Failure::Cause::missing_parent) return error;
  while (error->path != "/" && tree::is_absent_now(session, parent_path(error->path)))
    error->path = std::string(parent_path(error->path));
  return error;
}

tree::Error plan_write(tree::Session& session, Preview& preview) {
  const console::UndoTarget& target = preview.target;
  using Part = tree::RevertRequest::Part;
  preview.at = target.zxid - 1;
  return tree::prepare_revert(
      session,
      {target.path, preview.at, target.kind == Kind::acl ? Part::acl : Part::data, target.may_add_readers},
      preview.restore);
}

}  // namespace

void prepare_preview(tree::Session& session, int64_t now_ms, Preview& preview) {
  preview.error = preview.target.kind == Kind::deletion ? plan_deletion(session, now_ms, preview)
                                                        : plan_write(session, preview);
  if (preview.error) preview.restore.plan = {};
  for (tree::Nodes* const nodes : {&preview.restore.wanted, &preview.restore.present}) {
    if (preview.error) *nodes = {};
    for (const tree::Node& node : *nodes) preview.bytes += tree::memory_of(node);
  }
}

}  // namespace paddock::undo
