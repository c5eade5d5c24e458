// What a client asks of an ensemble's configuration, and how a story speaks of it.
#include "command_parts.h"
#include "protocol/membership/membership_lines.h"
#include "protocol/txn/txn.h"

namespace paddock::scenarios {

std::string spoken(std::string_view txn) {
  if (txn.starts_with('\xff')) return "(an empty multi)";  // of a recovering id, which is negative
  const auto config = zab::membership_in(txn);
  return config ? describe(*config) : std::string(txn);
}

std::string describe(const zab::Membership& config) {
  std::string voters;
  std::string observers;
  for (const auto& [id, member] : config.members) {
    std::string& ids = member.observer ? observers : voters;
    ids += fmt::format("{}{}", ids.empty() ? "" : ",", id.value);
  }
  return observers.empty() ? fmt::format("config({})", voters)
                           : fmt::format("config({} observers {})", voters, observers);
}

zab::Member member_of(int64_t id, bool observer) {
  const auto port = static_cast<int32_t>(id);
  zab::Member member;
  member.id = ServerId{id};
  member.observer = observer;
  member.quorum = {{"127.0.0.1", 24000 + port}};
  member.election = {{"127.0.0.1", 25000 + port}};
  member.client = zab::Address{"0.0.0.0", 26000 + port};
  return member;
}

namespace {

// The transaction that the leader's replica would make of it.
std::string txn_of(const zab::Membership& membership, Zxid zxid) {
  const std::string text = membership.to_text();
  txn::Txn txn;
  txn.header = {1, 1, zxid.value, 0, static_cast<int32_t>(client::OpCode::reconfig)};
  txn.body = txn::SetDataTxn{"/zookeeper/config", text, -1};
  return txn::encode_txn(txn);
}

zab::Membership read_members(Words& words) {
  zab::Membership membership;
  bool observers = false;
  while (words.more()) {
    if (words.take("observers")) observers = true;
    if (!words.more()) break;
    const int64_t member = words.number();
    membership.members[ServerId{member}] = member_of(member, observers);
  }
  return membership;
}

}  // namespace

// edit [static] IDS to IDS [observers IDS]
Status edit(Stage& stage, Words& words) {
  const bool is_static = words.take("static");
  std::vector<int64_t> edited;
  while (words.ok() && words.more() && !words.take("to")) edited.push_back(words.number());
  const zab::Membership membership = read_members(words);
  for (const int64_t id : edited) {
    if (!stage.cluster.has(id) || running(stage, id) != nullptr) return words.fault("a server that is down");
    stage.cluster.machine(id).options.membership = membership;
    if (is_static) stage.cluster.machine(id).options.reconfig_enabled = false;
  }
  stage.cluster.safety().begin(membership);
  return words.status("servers");
}

// reconfigure LEADER IDS [observers IDS]
Status reconfigure(Stage& stage, Words& words) {
  const int64_t id = words.number();
  Machine* machine = running(stage, id);
  if (machine == nullptr) return not_running(id);
  zab::Membership wanted = read_members(words);
  // An ensemble with groups gets a single one, in which every voter has weight.
  wanted.hierarchical = machine->options.membership.hierarchical;
  for (auto& [server, member] : wanted.members) member.group = wanted.hierarchical ? 1 : member.group;
  if (!words.ok()) return words.status("servers");
  if (!machine->engine->status().may_propose()) {
    stage.story.tell(fmt::format("{} may not propose it", id));
    return ok_status();
  }
  const Zxid zxid = machine->engine->status().next_zxid();
  const zab::ReconfigPlan plan = machine->engine->status().plan_reconfig({{}, {}, wanted.to_text(), -1}, zxid);
  if (plan.err != ErrorCode::ok) {
    stage.story.tell(fmt::format("{} refuses it: {}", id, static_cast<int32_t>(plan.err)));
    return ok_status();
  }
  machine->engine->propose(zxid, Bytes(txn_of(plan.membership, zxid)));
  stage.cluster.absorb(id);
  return ok_status();
}

}  // namespace paddock::scenarios
