#include "znode/acls/gate.h"

#include "znode/state.h"

namespace paddock::znode {

std::string_view gate_of(std::string_view path, Access access) {
  const std::string_view top = path.substr(0, path.find('/', 1));
  // Otherwise any client could put a quota on another application.
  if (top == "/zookeeper") return "/";
  const bool guards_itself = access == Access::read_history || access == Access::purge_history;
  return top.size() > 1 && (guards_itself || top.size() < path.size()) ? top : std::string_view();
}

bool sees_past_gates(const Identities& who, const Options& options) {
  return !options.isolation || options.skip_acl || is_super_user(who) || is_reader(who);
}

bool passes_gate(const State& state, std::string_view path, Access access, const Identities& who) {
  const auto gate_allows = [&](std::string_view gate, int32_t perms) -> std::optional<bool> {
    const NodeIndex node = state.tree().find(gate);
    if (node == kNoNode) return std::nullopt;
    return allows(state.acls().list(state.tree().acl(node)), perms, who, state.options());
  };
  return passes_gate(path, access, who, state.options(), gate_allows);
}

}  // namespace paddock::znode
