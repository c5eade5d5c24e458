#include "client/program/shell/trees/guards.h"

#include "client/program/shell/backups/backup_folder.h"

namespace paddock::client::shell {

Guards::Guards(Shell& shell, Endpoint& source, Endpoint& destination)
    : source_(source), destination_(destination), own_server_(shell, {Place::Kind::here, "", "/"}) {
  if (source.place().kind == Place::Kind::backup) root_ = source.place().path;
  if (!source.is_on_server()) return;
  root_ = source.seat().whole_path();
  if (!destination.is_on_server()) return;
  const std::string target = destination.seat().whole_path();
  shares_connection_ = &source.seat().zk == &destination.seat().zk;
  shares_gate_ =
      shares_connection_ && root_ != "/" && tree::top_level_of(root_) == tree::top_level_of(target);
}

bool Guards::is_source_isolated() {
  if (source_.is_on_server()) return source_.is_isolated().value_or(true);
  return BackupFolder(source_.place().backups).is_isolated() || own_server_.is_isolated().value_or(true) ||
         (destination_.is_on_server() && destination_.is_isolated().value_or(false));
}

Guards::Acl Guards::guard_beginning_at(const tree::Node& node) {
  const std::string path = tree::path_in(root_, node.path);
  const std::string top(tree::top_level_of(path));
  if (top == "/" || shares_gate_) return {};
  Acl acl;
  if (path == top) {
    // A backup has no numbers of children.
    if (node.stat.num_children > 0 || !source_.is_on_server()) acl = node.acl;
  } else if (node.path.empty() && source_.is_on_server()) {
    acl = source_.acl_at(top).value;
    if (acl.empty()) acl = {world_acl(0)};
  } else {
    acl = node.guard;
  }
  return tree::is_protected(acl) && is_source_isolated() ? acl : Acl();
}

const Guards::Acl& Guards::add(tree::Node& node) {
  static const Acl none;
  if (!root_.empty()) node.guard = guard_beginning_at(node);
  if (!node.guard.empty()) source_guards_[node.path] = node.guard;
  for (std::string_view path = node.path; !source_guards_.empty(); path = path.substr(0, path.rfind('/'))) {
    if (const auto found = source_guards_.find(path); found != source_guards_.end()) return found->second;
    if (path.empty()) break;
  }
  return none;
}

std::optional<Guards::Acl> Guards::destination_gate(const std::string& top) {
  if (!destination_.is_isolated().value_or(shares_connection_)) return std::nullopt;
  const auto [gate, is_new] = destination_gates_.try_emplace(top);
  if (is_new) gate->second = destination_.acl_at(top).value;
  return gate->second;
}

}  // namespace paddock::client::shell
