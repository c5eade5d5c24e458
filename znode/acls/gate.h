// Gates keep applications apart (docs/isolation.md). With Options::isolation, the ACL of a top-level node
// guards every path below it, in addition to the nodes' own ACLs. The gate of /zookeeper is "/". Pure.
//
// passes_gate() is the only decision. It never looks at the path's own node, so a caller that asks it first
// reveals nothing about that node. A gate grants nothing.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "znode/acls/acl.h"

namespace paddock::znode {

class State;

// The change history outlives its nodes. There, a top-level node is its own gate, and a missing gate is
// closed. Otherwise a request below a missing gate passes, and finds no node.
enum class Access : uint8_t { read, write, read_history, purge_history };

// The path of the node that guards `path`, or empty. Accepts any bytes.
std::string_view gate_of(std::string_view path, Access access);
// Whether the ACL of the node at `path` guards others.
inline bool is_gate(std::string_view path, const Options& options) {
  return options.isolation && path.find('/', 1) == std::string_view::npos;
}
// Super users and readers, and everybody without isolation or with skipACL.
bool sees_past_gates(const Identities& who, const Options& options);

// `gate_allows(gate, perms)` returns whether that node grants one of `perms`, or nothing if it is missing.
// A reader passes no gate for a change, even without isolation: some writes check no ACL.
template <class GateAllows>
bool passes_gate(std::string_view path, Access access, const Identities& who, const Options& options,
                 const GateAllows& gate_allows) {
  const bool is_change = access == Access::write || access == Access::purge_history;
  if (is_change && is_reader(who)) return false;
  if (!options.isolation) return true;
  const std::string_view gate = gate_of(path, access);
  if (gate.empty()) return true;
  // Any of the three will do, because an undo removes CREATE for a while, and /locks grants no other.
  constexpr int32_t kChanges = client::kPermCreate | client::kPermWrite | client::kPermDelete;
  const std::optional<bool> is_allowed = gate_allows(gate, is_change ? kChanges : client::kPermRead);
  return is_allowed.value_or(access == Access::read || access == Access::write) ||
         sees_past_gates(who, options);
}

// By the applied tree. The leader checks writes against its outstanding changes instead.
bool passes_gate(const State& state, std::string_view path, Access access, const Identities& who);

}  // namespace paddock::znode
