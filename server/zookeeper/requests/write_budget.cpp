#include "server/zookeeper/requests/write_budget.h"

#include <algorithm>
#include <iterator>
#include <utility>
#include <variant>

namespace paddock::zookeeper {
namespace {

void add_txn_body(const txn::TxnBody& body, TreeChange& change) {
  const auto create = [&change](const auto& record, bool is_transient) {
    change.create(record.path.view(), std::ssize(record.data.view()), record.acl, is_transient);
  };
  if (const auto* plain = std::get_if<txn::CreateTxn>(&body)) return create(*plain, plain->ephemeral);
  if (const auto* container = std::get_if<txn::CreateContainerTxn>(&body)) return create(*container, true);
  if (const auto* timed = std::get_if<txn::CreateTtlTxn>(&body)) return create(*timed, false);
  if (const auto* removal = std::get_if<txn::DeleteTxn>(&body)) return change.remove(removal->path.view());
  if (const auto* acl = std::get_if<txn::SetAclTxn>(&body)) return change.set_acl(acl->path.view(), acl->acl);
  if (const auto* set = std::get_if<txn::SetDataTxn>(&body))
    change.set_data(set->path.view(), std::ssize(set->data.view()));
}

void add_multi_txn(const txn::MultiTxn& multi, TreeChange& change) {
  // A multi that has failed still holds the operations before the error.
  const auto is_error = [](const txn::SubTxn& part) {
    return part.type == static_cast<int32_t>(client::OpCode::error);
  };
  if (std::any_of(multi.txns.begin(), multi.txns.end(), is_error)) return;
  for (const txn::SubTxn& part : multi.txns) {
    if (const auto body = txn::decode_sub_txn(part)) add_txn_body(*body, change);
  }
}

}  // namespace

bool SessionShares::has_room(SessionId session, int64_t bytes) const {
  constexpr int64_t kSmallShareBytes = 16 << 10;
  constexpr int64_t kUnusedBytesPerHeldByte = 16;
  constexpr int64_t kUnusedBytesPerWrittenByte = 64;
  if (bytes == 0) return true;
  const auto entry = held_.find(session.value);
  const int64_t held = bytes + (entry == held_.end() ? 0 : entry->second);
  const int64_t unused = total_bytes_ - used_bytes_ - bytes;
  if (held <= unused - total_bytes_ / 2) return true;
  return held <= std::min(kSmallShareBytes, unused / kUnusedBytesPerHeldByte) &&
         bytes <= unused / kUnusedBytesPerWrittenByte;
}

void SessionShares::add(SessionId session, int64_t bytes) {
  used_bytes_ += bytes;
  const int64_t held = held_[session.value] += bytes;
  if (held == 0) held_.erase(session.value);
}

void SessionShares::clear() {
  used_bytes_ = 0;
  held_.clear();
}

bool WriteBudget::reserve(SessionId session, Xid xid, const TreeChange& change) {
  Write write{xid};
  int64_t freed = 0;
  for (const TreeChange::Node& node : change.nodes()) {
    write.bytes[node.is_transient] += std::max<int64_t>(node.growth(), 0);
    freed += std::max<int64_t>(-node.growth(), 0);
  }
  const bool needs_pledge = write.bytes != Amounts{};
  for (size_t half = 0; half < halves_.size(); ++half) {
    const int64_t offset = std::min(freed, write.bytes[half]);
    freed -= offset;
    write.bytes[half] -= offset;
    if (!halves_[half].has_room(session, write.bytes[half])) return false;
  }
  for (size_t half = 0; half < halves_.size(); ++half) halves_[half].add(session, write.bytes[half]);
  for (const TreeChange::Node& node : change.nodes()) {
    if (needs_pledge && node.growth() < 0) pledged_.insert(write.pledged.emplace_back(node.path));
  }
  in_flight_[session.value].push_back(std::move(write));
  return true;
}

void WriteBudget::release_oldest(SessionId session, size_t count) {
  std::deque<Write>& writes = in_flight_.at(session.value);
  for (; count > 0; --count, writes.pop_front()) {
    for (size_t half = 0; half < halves_.size(); ++half)
      halves_[half].add(session, -writes.front().bytes[half]);
    for (const std::string& path : writes.front().pledged) pledged_.erase(pledged_.find(path));
  }
  if (writes.empty()) in_flight_.erase(session.value);
}

std::optional<WriteBudget::Amounts> WriteBudget::settle(SessionId session, Xid xid) {
  const auto entry = in_flight_.find(session.value);
  if (entry == in_flight_.end()) return std::nullopt;
  const std::deque<Write>& writes = entry->second;
  const auto write = std::ranges::find(writes, xid, &Write::xid);
  if (write == writes.end()) return std::nullopt;
  const Amounts bytes = write->bytes;
  release_oldest(session, static_cast<size_t>(std::distance(writes.begin(), write)) + 1);
  return bytes;
}

void WriteBudget::before(const txn::Txn& txn) {
  const SessionId session{txn.header.session_id};
  const std::optional<Amounts> reserved = settle(session, Xid{txn.header.cxid});
  if (txn.header.type == static_cast<int32_t>(client::OpCode::close_session)) {
    const znode::Tree& tree = state_.tree();
    for (const znode::NodeIndex node : tree.ephemerals_of(session.value)) refund(tree.path(node), INT64_MAX);
    if (const auto entry = in_flight_.find(session.value); entry != in_flight_.end())
      release_oldest(session, entry->second.size());
    return;
  }
  if (!reserved && charges_.empty()) return;
  TreeChange change(state_);
  const auto* multi = std::get_if<txn::MultiTxn>(&txn.body);
  multi != nullptr ? add_multi_txn(*multi, change) : add_txn_body(txn.body, change);
  account(change, session, reserved);
}

void WriteBudget::account(const TreeChange& change, SessionId session, std::optional<Amounts> reserved) {
  int64_t freed = 0;  // of what was never charged; it offsets the growth of the same write
  for (const TreeChange::Node& node : change.nodes()) {
    if (node.growth() >= 0) continue;
    const int64_t refunded = refund(node.path, node.size == 0 ? INT64_MAX : -node.growth());
    freed += std::max<int64_t>(-node.growth() - refunded, 0);
  }
  if (!reserved) return;
  for (const TreeChange::Node& node : change.nodes()) {
    const int64_t offset = std::clamp<int64_t>(node.growth(), 0, freed);
    freed -= offset;
    if (node.growth() <= offset) continue;
    // A write grows by more than it has reserved if it refills a node that an earlier one has just emptied.
    // That leaves the tree as it was, so it must not take the session beyond its share.
    int64_t bytes = node.growth() - offset;
    int64_t& covered = (*reserved)[node.is_transient];
    if (!halves_[node.is_transient].has_room(session, bytes)) bytes = std::min(bytes, covered);
    covered -= std::min(bytes, covered);
    if (bytes == 0) continue;
    // The last writer pays for the whole node, so that nobody can use up another session's share.
    bytes += refund(node.path, INT64_MAX);
    charges_.emplace(node.path, Charge{session, node.is_transient, bytes});
    halves_[node.is_transient].add(session, bytes);
  }
}

int64_t WriteBudget::refund(std::string_view path, int64_t bytes) {
  const auto entry = charges_.find(std::string(path));
  if (entry == charges_.end()) return 0;
  Charge& charge = entry->second;
  const int64_t refunded = std::min(bytes, charge.bytes);
  halves_[charge.is_transient].add(charge.payer, -refunded);
  charge.bytes -= refunded;
  if (charge.bytes == 0) charges_.erase(entry);
  return refunded;
}

void WriteBudget::recount() {
  in_flight_.clear();
  pledged_.clear();
  for (SessionShares& half : halves_) half.clear();
  std::erase_if(charges_,
                [&](const auto& entry) { return state_.tree().find(entry.first) == znode::kNoNode; });
  for (const auto& [path, charge] : charges_) halves_[charge.is_transient].add(charge.payer, charge.bytes);
}

}  // namespace paddock::zookeeper
