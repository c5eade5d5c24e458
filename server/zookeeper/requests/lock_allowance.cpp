#include "server/zookeeper/requests/lock_allowance.h"

#include <algorithm>
#include <iterator>
#include <utility>
#include <variant>

namespace paddock::zookeeper {

LockAllowance::Pool LockAllowance::pool_of(znode::NodeKind kind) {
  if (kind == znode::NodeKind::ephemeral) return ephemeral;
  return kind == znode::NodeKind::container ? container : persistent;
}

bool LockAllowance::reserve(SessionId session, Xid xid, const Amounts& wanted) {
  const auto account = accounts_.find(session.value);
  for (size_t pool = 0; pool < wanted.size(); ++pool) {
    if (wanted[pool] == 0) continue;
    const int64_t held = wanted[pool] + (account == accounts_.end() ? 0 : account->second.held[pool]);
    const int64_t used = wanted[pool] + used_[pool];
    if (used > pool_bytes_ || held > std::max(kSessionBytes, pool_bytes_ / 2 - used)) return false;
  }
  accounts_[session.value].in_flight.push_back({xid, wanted});
  for (size_t pool = 0; pool < wanted.size(); ++pool) add(session, pool, wanted[pool]);
  return true;
}

void LockAllowance::add(SessionId session, size_t pool, int64_t bytes) {
  Account& account = accounts_[session.value];
  account.held[pool] += bytes;
  used_[pool] += bytes;
  if (account.in_flight.empty() && account.held == Amounts{}) accounts_.erase(session.value);
}

void LockAllowance::release_oldest(SessionId session, size_t count) {
  for (; count > 0; --count) {
    std::list<Write>& writes = accounts_.at(session.value).in_flight;
    const Amounts bytes = writes.front().bytes;
    writes.pop_front();
    for (size_t pool = 0; pool < bytes.size(); ++pool) add(session, pool, -bytes[pool]);
  }
}

bool LockAllowance::settle(SessionId session, Xid xid) {
  const auto account = accounts_.find(session.value);
  if (account == accounts_.end()) return false;
  const std::list<Write>& writes = account->second.in_flight;
  const auto write = std::ranges::find(writes, xid, &Write::xid);
  if (write == writes.end()) return false;
  release_oldest(session, static_cast<size_t>(std::distance(writes.begin(), write)) + 1);
  return true;
}

void LockAllowance::before(const txn::Txn& txn) {
  const SessionId session{txn.header.session_id};
  const bool is_reserved = settle(session, Xid{txn.header.cxid});
  if (txn.header.type == static_cast<int32_t>(client::OpCode::close_session)) {
    const znode::Tree& tree = state_.tree();
    for (const znode::NodeIndex node : tree.ephemerals_of(session.value)) forget(tree.path(node));
    if (const auto account = accounts_.find(session.value); account != accounts_.end())
      release_oldest(session, account->second.in_flight.size());
  } else if (const auto* multi = std::get_if<txn::MultiTxn>(&txn.body)) {
    // A multi that has failed still holds the operations before the error.
    const auto is_error = [](const txn::SubTxn& part) {
      return part.type == static_cast<int32_t>(client::OpCode::error);
    };
    if (std::any_of(multi->txns.begin(), multi->txns.end(), is_error)) return;
    for (const txn::SubTxn& part : multi->txns) {
      if (const auto change = txn::decode_sub_txn(part)) note(*change, session, is_reserved);
    }
  } else {
    note(txn.body, session, is_reserved);
  }
}

template <class Create>
void LockAllowance::note_create(const Create& create, SessionId session, Pool pool) {
  int64_t base_bytes = kNodeBytes + std::ssize(create.path.view());
  for (const client::Acl& entry : create.acl) base_bytes += std::ssize(entry.id.id.view());
  const auto added = nodes_.try_emplace(std::string(create.path.view()), Node{session, pool, base_bytes});
  set_value_bytes(added.first->second, std::ssize(create.data.view()));
}

void LockAllowance::note(const txn::TxnBody& change, SessionId session, bool is_reserved) {
  if (const auto* removal = std::get_if<txn::DeleteTxn>(&change)) return forget(removal->path.view());
  if (const auto* set = std::get_if<txn::SetDataTxn>(&change)) return note_value(*set, session, is_reserved);
  if (!is_reserved) return;
  if (const auto* plain = std::get_if<txn::CreateTxn>(&change))
    return note_create(*plain, session, plain->ephemeral ? ephemeral : persistent);
  if (const auto* directory = std::get_if<txn::CreateContainerTxn>(&change))
    return note_create(*directory, session, container);
  if (const auto* timed = std::get_if<txn::CreateTtlTxn>(&change)) note_create(*timed, session, persistent);
}

void LockAllowance::note_value(const txn::SetDataTxn& change, SessionId session, bool is_reserved) {
  const int64_t bytes = std::ssize(change.data.view());
  std::string path(change.path.view());
  if (const auto known = nodes_.find(path); known != nodes_.end()) {
    Node& node = known->second;
    if (is_reserved || node.base_bytes + bytes < node.cost) set_value_bytes(node, bytes);
    return;
  }
  const znode::Tree& tree = state_.tree();
  const znode::NodeIndex index = is_reserved ? tree.find(path) : znode::kNoNode;
  if (index == znode::kNoNode) return;
  const int64_t old_bytes = std::ssize(tree.data(index).view());
  if (bytes <= old_bytes) return;
  const auto added = nodes_.emplace(std::move(path), Node{session, pool_of(tree.kind(index)), -old_bytes});
  set_value_bytes(added.first->second, bytes);
}

void LockAllowance::set_value_bytes(Node& node, int64_t bytes) {
  const int64_t cost = std::max<int64_t>(node.base_bytes + bytes, 0);
  add(node.payer, node.pool, cost - std::exchange(node.cost, cost));
}

void LockAllowance::forget(std::string_view path) {
  const auto removed = nodes_.extract(std::string(path));
  if (removed) add(removed.mapped().payer, removed.mapped().pool, -removed.mapped().cost);
}

void LockAllowance::recount() {
  accounts_.clear();
  used_ = {};
  std::erase_if(nodes_, [&](const auto& entry) { return state_.tree().find(entry.first) == znode::kNoNode; });
  for (const auto& [path, node] : nodes_) add(node.payer, node.pool, node.cost);
}

}  // namespace paddock::zookeeper
