#include "server/etcd/members/member_planner.h"

#include <map>
#include <optional>
#include <string>
#include <utility>

#include "protocol/etcd/codec.h"
#include "server/etcd/members/member_rules.h"
#include "server/etcd/planner.h"

namespace paddock::etcd {
namespace {

// How long a connected server may take to acknowledge a probe. kubeadm waits 2 s for a response.
constexpr int64_t kMemberProbeMs = 1500;
// A probe is forgotten if its request is not repeated within this time after the probe's commit.
constexpr int64_t kMemberProbeIdleMs = 1000;
constexpr size_t kMaxMemberProbes = 64;

class MemberPlanner final : public Extension {
 public:
  MemberPlanner(ExtensionHost& host, Extension& authentication)
      : host_(host), authentication_(authentication) {}

  std::optional<Error> plan(uint8_t number, const Identity& identity, std::string_view body,
                            Plan& plan) override {
    const auto operation = static_cast<Operation>(number);
    if (!is_member_operation(operation)) return std::nullopt;
    if (!host_.options().member_changes) return Error::member_changes_unsupported;
    if (operation != Operation::member_admit && operation != Operation::member_reconcile) {
      const Error error = authentication_.check(identity, Method::member_add, Empty{}, &plan);
      if (error != Error::ok) return error;
    }
    if (!can_decide()) return Error::not_leader;
    if (operation == Operation::member_remove) last_removal_ = host_.now().monotonic;
    const MemberStep step = decide(operation, body, plan.header(), Zxid{});
    if (const auto* header = std::get_if<Header>(&step)) return plan.propose({}, header);
    if (const auto* error = std::get_if<Error>(&step)) return *error;
    return reconfigure(operation, body, plan);
  }

  void plan_reset() override { probes_.clear(); }

  void tick() override {
    if (!host_.options().member_changes || !host_.store().is_ready() || !host_.store().has_root()) return;
    expire_probes();
    if (is_busy_ || !can_decide()) return;
    const Header& header = host_.store().header();
    if (std::holds_alternative<Header>(reconcile(header))) return submit(Operation::member_reconcile, {});
    // Members take turns, so that one that hangs does not keep another from its vote.
    const auto& joining = header.roster.joining;
    if (joining.empty()) return;
    const auto next = joining.upper_bound(last_candidate_);
    last_candidate_ = (next == joining.end() ? joining.begin() : next)->first;
    std::string request = encode(MemberIdRequest{member_id_of(last_candidate_)});
    if (std::holds_alternative<zab::Membership>(decide(Operation::member_admit, request, header, Zxid{})))
      submit(Operation::member_admit, std::move(request));
  }

 private:
  struct Probe {
    Zxid zxid;
    Instant sent_at;
    Zxid last_refusal{};
    Instant used_at{};
  };

  bool can_decide() const {
    const replica::FrontEndHost& replica = host_.replica();
    return replica.server().is_leader && !replica.is_reconfiguring() &&
           replica.membership().is_voter(replica.server().self);
  }

  MemberStep decide(Operation operation, std::string_view body, const Header& header, Zxid probe) const {
    if (operation == Operation::member_reconcile) return reconcile(header);
    const MemberRules rules(host_.replica(), host_.options(), header, probe);
    if (operation == Operation::member_add) {
      MemberAddRequest request;
      return decode(body, request) == Error::ok ? rules.add(request) : Error::malformed_request;
    }
    MemberUpdateRequest request;  // its id is that of a MemberIdRequest
    if (decode(body, request) != Error::ok) return Error::malformed_request;
    if (operation == Operation::member_update) return rules.update(request);
    if (operation != Operation::member_remove)
      return rules.promote(request.id, operation == Operation::member_promote);
    const bool is_last_step = header.roster.role_of(server_of_member(request.id),
                                                    host_.replica().membership()) == MemberRole::leaving;
    return is_last_step ? rules.reconciled() : rules.remove(request.id);
  }

  MemberStep reconcile(const Header& header) const {
    Header next = MemberRules(host_.replica(), host_.options(), header, Zxid{}).reconciled();
    // Any remaining entry belongs to a removal that was refused or abandoned.
    if (!last_removal_ || host_.now().monotonic > last_removal_->plus_ms(host_.options().request_timeout_ms))
      next.roster.leaving.clear();
    if (next.roster == header.roster && next.client_urls == header.client_urls) return Error::ok;
    return next;
  }

  Error reconfigure(Operation operation, std::string_view body, Plan& plan) {
    const Instant now = host_.now().monotonic;
    const std::pair key(operation, std::string(body));
    if (probes_.size() >= kMaxMemberProbes && !probes_.contains(key)) return Error::too_many_requests;
    Probe& probe = probes_.try_emplace(key, Probe{plan.zxid(), now}).first->second;
    const MemberStep step = decide(operation, body, plan.header(), probe.zxid);
    const auto* next = std::get_if<zab::Membership>(&step);
    if (next == nullptr && now < probe.sent_at.plus_ms(kMemberProbeMs)) {
      probe.last_refusal = plan.zxid();
      probe.used_at = now;
      return Error::not_leader;
    }
    probes_.erase(key);
    return next != nullptr ? plan.reconfigure(*next) : std::get<Error>(step);
  }

  void expire_probes() {
    const Instant now = host_.now().monotonic;
    for (auto& [request, probe] : probes_) {
      if (host_.replica().state().last_applied() < probe.last_refusal) probe.used_at = now;
    }
    std::erase_if(probes_,
                  [&](const auto& entry) { return now > entry.second.used_at.plus_ms(kMemberProbeIdleMs); });
  }

  void submit(Operation operation, std::string body) {
    is_busy_ = true;
    host_.propose(static_cast<uint8_t>(operation), {}, std::move(body),
                  [this](const Outcome&) { is_busy_ = false; });
  }

  ExtensionHost& host_;
  Extension& authentication_;
  std::map<std::pair<Operation, std::string>, Probe> probes_;  // by request
  std::optional<Instant> last_removal_;
  ServerId last_candidate_;
  bool is_busy_ = false;  // a request of tick() is in flight
};

}  // namespace

std::unique_ptr<Extension> make_member_planner(ExtensionHost& host, Extension& authentication) {
  return std::make_unique<MemberPlanner>(host, authentication);
}

}  // namespace paddock::etcd
