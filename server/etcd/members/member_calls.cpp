#include "server/etcd/members/member_calls.h"

#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "protocol/etcd/codec.h"
#include "server/etcd/cluster.h"
#include "server/etcd/planner.h"
#include "server/etcd/stream_host.h"

namespace paddock::etcd {
namespace {

constexpr size_t kMaxMemberRequestBytes = 4096;

class MemberCalls final : public Extension {
 public:
  explicit MemberCalls(ExtensionHost& host) : host_(host) {}

  bool serves(Method method) const override {
    return (method == Method::member_add || method == Method::member_promote ||
            method == Method::member_remove || method == Method::member_update) &&
           host_.options().member_changes;
  }

  void open(CallId call, Method method, const Identity& identity, std::string_view bytes) override {
    const Caller* const caller = host_.caller_of(call);
    MemberCall change{call, method, identity, caller != nullptr ? caller->address : ""};
    MemberAddRequest addition;
    MemberUpdateRequest target;  // its id is that of a MemberIdRequest
    Error error = method == Method::member_add ? decode(bytes, addition) : decode(bytes, target);
    if (error == Error::ok && bytes.size() > kMaxMemberRequestBytes) error = Error::invalid_member_urls;
    if (error != Error::ok) return finish(change, {error});
    change.request = bytes;
    change.member = {.id = target.id,
                     .peer_urls = method == Method::member_update ? target.peer_urls : addition.peer_urls,
                     .is_learner = addition.is_learner};
    submit(change);
  }

  // A new configuration takes effect after its transaction, so the results wait for the end of the batch.
  void work(Budget& /*budget*/) override {
    for (auto& [change, outcome] : std::exchange(results_, {})) conclude(change, std::move(outcome));
  }
  bool has_work() const override { return !results_.empty(); }

 private:
  struct MemberCall {
    CallId call;
    Method method;
    Identity identity;
    std::string address;
    std::string request{};
    Member member{};
    bool has_begun = false;  // a step of the removal has been committed
  };

  static Operation operation_for(Method method) {
    if (method == Method::member_add) return Operation::member_add;
    if (method == Method::member_promote) return Operation::member_promote;
    return method == Method::member_remove ? Operation::member_remove : Operation::member_update;
  }

  void submit(const MemberCall& change) {
    host_.propose(static_cast<uint8_t>(operation_for(change.method)), change.identity, change.request,
                  [this, change](Outcome outcome) {
                    Member& member = results_.emplace_back(change, std::move(outcome)).first.member;
                    // A later transaction of this batch may already change the new record.
                    for (const auto& [id, joining] : host_.store().header().roster.joining) {
                      if (member.id == 0 && joining.peer_urls == member.peer_urls)
                        member.id = member_id_of(id);
                    }
                  });
  }

  void conclude(MemberCall& change, Outcome outcome) {
    if (outcome.message == unsupported_leader().message) outcome = {Error::member_changes_unsupported};
    if (outcome.error == Error::ok && (!host_.store().is_ready() || change.member.id == 0))
      outcome = {Error::timeout_connection_lost};
    if (change.method == Method::member_remove) {
      const MemberRole role = host_.store().header().roster.role_of(server_of_member(change.member.id),
                                                                    host_.replica().membership());
      if (outcome.error == Error::ok && role != MemberRole::removed) {
        change.has_begun = true;
        return submit(change);
      }
      if (change.has_begun && role == MemberRole::removed) outcome = {};
    }
    if (outcome.error == Error::ok) {
      const MemberListResponse list = member_list(host_);
      outcome.response = change.method == Method::member_add
                             ? encode(MemberAddResponse{list.header, change.member, list.members})
                             : encode(list);
    }
    finish(change, std::move(outcome));
  }

  void finish(const MemberCall& change, Outcome outcome) {
    using Result = replica::AuditRecord::Result;
    if (host_.replica().is_audited()) {
      const bool is_unknown =
          code_of(outcome.error) == GrpcCode::unavailable && outcome.error != Error::unhealthy_cluster;
      replica::AuditRecord record;
      if (!change.identity.user.empty()) record.user = "etcd:" + change.identity.user;
      record.address = change.address;
      record.operation = audited_name(change.method);
      std::string subject = fmt::format("member {:x}", change.member.id);
      // Only accepted URLs are known to be printable.
      if (outcome.error == Error::ok) {
        for (const std::string& url : change.member.peer_urls) subject += " " + url;
      }
      record.znode = std::move(subject);
      record.result = outcome.error == Error::ok ? Result::success
                      : is_unknown               ? Result::invoked
                                                 : Result::failure;
      host_.replica().audit(std::move(record));
    }
    host_.finish(change.call, std::move(outcome));
  }

  static const char* audited_name(Method method) {
    if (method == Method::member_add) return "etcdMemberAdd";
    if (method == Method::member_promote) return "etcdMemberPromote";
    return method == Method::member_remove ? "etcdMemberRemove" : "etcdMemberUpdate";
  }

  ExtensionHost& host_;
  std::vector<std::pair<MemberCall, Outcome>> results_;
};

}  // namespace

std::unique_ptr<Extension> make_member_calls(ExtensionHost& host) {
  return std::make_unique<MemberCalls>(host);
}

}  // namespace paddock::etcd
