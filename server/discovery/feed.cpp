#include "server/discovery/feed.h"

#include <algorithm>
#include <utility>

#include "protocol/base/paths.h"
#include "protocol/services/service_record.h"

namespace paddock::catalog {
namespace {

using znode::kNoNode;
using znode::NodeIndex;

// A change of an ACL leaves no zxid in the stat, so it may be as recent as the snapshot.
int64_t last_acl_change(const znode::Tree& tree, NodeIndex node, int64_t snapshot_zxid) {
  return tree.persisted(node).aversion != 0 ? snapshot_zxid : 0;
}

int64_t last_directory_change(const znode::Tree& tree, NodeIndex node, int64_t snapshot_zxid) {
  const client::StatPersisted stat = tree.persisted(node);
  return std::max({stat.czxid, stat.pzxid, last_acl_change(tree, node, snapshot_zxid)});
}

}  // namespace

std::optional<UpdateBatch> Feed::take_batch() {
  if (batch_.empty()) return std::nullopt;
  return std::exchange(batch_, {});
}

void Feed::start_read() {
  awaited_round_ = host_->start_read_round();
}

void Feed::attached(replica::FrontEndHost& host) {
  host_ = &host;
  monitor_.attached(host);
}

void Feed::state_ready(Now now) {
  is_ready_ = true;
  take_snapshot();
  note_ensemble();
  confirm_read();
  probe(now.monotonic);
}

void Feed::state_lost(Now) {
  is_ready_ = false;
}

void Feed::take_snapshot() {
  const znode::Tree& tree = host_->state().tree();
  const int64_t zxid = host_->state().last_applied().value;
  batch_.nodes.clear();
  has_missed_changes_ = false;
  batch_.snapshot_zxid = zxid;

  // If the base is missing, its removal has changed the nearest ancestor that exists.
  const NodeIndex base = tree.find(options_.base_path);
  std::string_view nearest = options_.base_path;
  while (tree.find(nearest) == kNoNode) nearest = parent_path(nearest);
  add({}, base, last_directory_change(tree, tree.find(nearest), base == kNoNode ? 0 : zxid));

  const int64_t base_acl_change = base == kNoNode ? 0 : last_acl_change(tree, base, zxid);
  const auto add_directory = [&](std::string_view name, NodeIndex directory, bool is_copy) {
    if (directory == kNoNode) return;
    add({name, {}, is_copy}, directory,
        std::max({last_directory_change(tree, directory, zxid), base_acl_change,
                  is_copy ? tree.persisted(directory).mzxid : 0}));
    for (NodeIndex node = tree.first_child(directory); node != kNoNode; node = tree.next_sibling(node))
      add({name, tree.name(node), is_copy}, node,
          std::max(tree.persisted(node).mzxid, last_acl_change(tree, node, zxid)));
  };
  for (const bool is_copy : {false, true}) {
    const NodeIndex top = is_copy ? tree.find(paths_.known_instances) : base;
    for (NodeIndex service = top == kNoNode ? kNoNode : tree.first_child(top); service != kNoNode;
         service = tree.next_sibling(service)) {
      add_directory(tree.name(service), service, is_copy);
    }
    add_directory(kNodesService, tree.find(is_copy ? paths_.known_nodes : paths_.nodes), is_copy);
  }
  batch_.snapshot_nodes = batch_.nodes.size();
  batch_.bytes = 0;  // a large snapshot must not cause the next one
}

// A closeSession need not list the ephemeral znodes that it deletes.
void Feed::before(const txn::Txn& txn, replica::Ticket, Now) {
  if (!std::holds_alternative<txn::CloseSessionTxn>(txn.body) &&
      !std::holds_alternative<txn::BareCloseSessionTxn>(txn.body)) {
    return;
  }
  const znode::Tree& tree = host_->state().tree();
  for (const bool is_copy : {false, true}) {
    const NodeIndex top = tree.find(is_copy ? paths_.known_instances : paths_.base);
    const NodeIndex nodes = tree.find(is_copy ? paths_.known_nodes : paths_.nodes);
    if (top == kNoNode && nodes == kNoNode) continue;
    for (const NodeIndex node : tree.ephemerals_of(txn.header.session_id)) {
      const NodeIndex parent = tree.parent(node);
      if (parent == nodes) note_change({kNodesService, tree.name(node), is_copy}, kNoNode, txn.header.zxid);
      if (top == kNoNode) continue;
      if (parent == top) note_change({tree.name(node), {}, is_copy}, kNoNode, txn.header.zxid);
      if (tree.parent(parent) == top)
        note_change({tree.name(parent), tree.name(node), is_copy}, kNoNode, txn.header.zxid);
    }
  }
}

void Feed::applied(const txn::Txn& txn, replica::Ticket, Now) {
  note_body(txn.body, txn.header.zxid);
}

void Feed::note_body(const txn::TxnBody& body, int64_t zxid) {
  if (std::holds_alternative<txn::CheckVersionTxn>(body)) return;
  if (const auto* multi = std::get_if<txn::MultiTxn>(&body)) {
    for (const txn::SubTxn& entry : multi->txns.items) {
      // Every record that changes a znode begins with its path, after four bytes of length. The paths of
      // the nodes and the copies begin with the base path too.
      const std::string_view record = entry.data.view();
      if (record.size() < 4 || !record.substr(4).starts_with(options_.base_path)) continue;
      if (const auto part = txn::decode_sub_txn(entry)) note_body(*part, zxid);
    }
    return;
  }
  std::visit(
      [&](const auto& record) {
        if constexpr (requires { record.path; }) note_path(record.path.view(), zxid);
      },
      body);
}

void Feed::note_path(std::string_view path, int64_t zxid) {
  const auto place = paths_.locate(path);
  if (!place) return;
  const znode::Tree& tree = host_->state().tree();
  const NodeIndex node = tree.find(path);
  const bool is_directory_of_copies = place->is_copy && place->id.empty();
  if (is_directory_of_copies && (node == kNoNode || tree.persisted(node).version == 0)) return;
  note_change(*place, node, zxid);
}

void Feed::note_change(const Place& place, NodeIndex node, int64_t zxid) {
  has_missed_changes_ = has_missed_changes_ || is_backlogged_();
  if (!has_missed_changes_) add(place, node, zxid);
}

void Feed::add(const Place& place, NodeIndex node, int64_t zxid) {
  NodeUpdate update{std::string(place.service), std::string(place.id), zxid, node != kNoNode};
  update.is_copy = place.is_copy;
  if (update.exists) {
    const znode::State& state = host_->state();
    const znode::NodeContent content = state.tree().content(node);
    update.created_zxid = content.stat.czxid;
    const auto lets_anyone = [&](int32_t permission) {
      return znode::allows(state.acls().list(content.acl), permission, znode::kNobody, state.options());
    };
    update.is_readable = options_.admits_anonymous && lets_anyone(client::kPermRead);
    update.is_reserved = place.id.empty() && !lets_anyone(client::kPermCreate);
    // One byte more than the limit is enough for the parser to refuse it.
    if (update.is_readable && !place.id.empty())
      update.data = content.data.view().substr(0, services::kMaxRecordBytes + 1);
  }
  batch_.bytes += sizeof update + place.service.size() + place.id.size() + update.data.size();
  batch_.nodes.push_back(std::move(update));
}

void Feed::server_changed(Now now) {
  note_ensemble();
  probe(now.monotonic);
}

void Feed::tick(Now now) {
  monitor_.tick(now);
  ask_for_voters(now.monotonic);
  probe(now.monotonic);
  if (host_->membership().version != membership_version_) note_ensemble();
  if (!has_missed_changes_ || !is_ready_ || is_backlogged_()) return;
  take_snapshot();
  confirm_read();
}

void Feed::ask_for_voters(Instant now) {
  if (is_asking_ || now < next_question_ || !host_->server().can_submit ||
      host_->membership().members.size() < 2)
    return;
  is_asking_ = true;
  next_question_ = now.plus_ms(kAskForVotersEveryMs);
  host_->ask_leader(std::string(VoterMonitor::kQuestion));
}

void Feed::answered(replica::Ticket, std::optional<std::string_view> answer, Now) {
  is_asking_ = false;
  VoterMonitor::read_answer(answer.value_or(""), dead_voters_);
  note_ensemble();
}

void Feed::note_ensemble() {
  const zab::Membership& membership = host_->membership();
  const replica::ServerState& server = host_->server();
  membership_version_ = membership.version;
  if (server.has_leader && !server.can_submit) dead_voters_.clear();
  std::erase_if(dead_voters_, [&](ServerId id) {
    return id == server.self || id == server.leader || !membership.is_voter(id);
  });
  EnsembleInfo info;
  info.self = options_.standalone;
  for (const auto& [id, member] : membership.members) {
    if (member.quorum.empty()) continue;
    if (id == server.self) info.self = {member.quorum.front().host, member.quorum.front().port};
    if (member.observer) continue;
    info.voters.push_back(
        {member.quorum.front().host, member.quorum.front().port, dead_voters_.contains(id)});
    if (server.has_leader && id == server.leader) info.leader = info.voters.back();
  }
  if (info.voters.empty()) info.voters.push_back(options_.standalone);
  if (server.has_leader && !info.leader) info.leader = options_.standalone;
  if (info == ensemble_) return;
  ensemble_ = info;
  batch_.ensemble = std::move(info);
}

void Feed::read_round_done(uint64_t round, Now) {
  done_round_ = std::max(done_round_, round);
  confirm_read();
}

void Feed::confirm_read() {
  if (!is_ready_ || has_missed_changes_) return;
  if (probe_round_ && done_round_ >= *probe_round_) {
    probe_round_.reset();
    batch_.current_at = probed_at_;
  }
  if (!awaited_round_ || done_round_ < *awaited_round_) return;
  awaited_round_.reset();
  batch_.read_confirmed = true;
}

void Feed::probe(Instant now) {
  const replica::ServerState& server = host_->server();
  if (!is_ready_ || has_missed_changes_ || !server.has_leader || probe_round_) return;
  if (probed_at_ && now < probed_at_->plus_ms(kProbeEveryMs)) return;
  // The first time, the server has just caught up with its leader.
  const bool needs_proof = probed_at_ && server.can_submit && !host_->membership().members.empty();
  probed_at_ = now;
  if (needs_proof) {
    probe_round_ = host_->start_read_round();
  } else {
    batch_.current_at = now;
  }
}

}  // namespace paddock::catalog
