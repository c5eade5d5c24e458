#include "server/peer_identity/verifier.h"

#include <fmt/format.h>

#include <utility>

#include "protocol/quorum/address_check.h"

namespace paddock::peer_identity {
namespace {

constexpr size_t kMaxWaitingCallers = 4;
constexpr int64_t kSlowProbeMs = 500;

// Replaces the id with one that no configuration has. That id is negative, so the address must go unless the
// caller waits to be called back.
quorum::ElectionHello as_stranger(const quorum::ElectionHello& hello, ServerId self) {
  const ServerId id{INT32_MIN - (hello.server.value & INT32_MAX)};
  return {id, hello.server < self ? hello.address : ""};
}

}  // namespace

std::optional<quorum::ElectionHello> Verifier::screen(const quorum::ElectionHello& hello,
                                                      bool has_other_certificate) const {
  const ServerId self = context_.options.self;
  const auto claim = quorum::claim_in(hello.address);
  const bool may_have_moved =
      context_.options.verifies_addresses && claim && claim->config_version > context_.config_version;
  if (!may_have_moved) return has_other_certificate ? std::nullopt : std::optional(hello);
  const auto known = context_.members.find(hello.server);
  const auto address = address_in(hello.address);
  const bool awaits_call_elsewhere =
      known != context_.members.end() && hello.server < self && address && !is_among(address, known->second);
  return has_other_certificate || awaits_call_elsewhere ? as_stranger(hello, self) : hello;
}

bool Verifier::take_caller(const Caller& caller) {
  const ServerId server = caller.hello.server;
  const auto claim = quorum::claim_in(caller.hello.address);
  const auto known = context_.members.find(server);
  if (!context_.options.verifies_addresses || !claim) return false;
  if (known == context_.members.end() || known->second.empty()) return false;
  // This server may have nobody else to learn that configuration from.
  if (claim->config_version > context_.config_version) return false;
  Member& member = members_[server];
  if (member.verified == claim->instance) return false;
  if (const auto earlier = member.waiting.extract(claim->instance))
    context_.decide(Dismiss{earlier.mapped().call, {}});
  if (member.waiting.size() >= kMaxWaitingCallers) {
    context_.decide(Dismiss{caller.call, {}});
    return true;
  }
  member.waiting.emplace(claim->instance, caller);
  if (!member.probe) {
    member.probe = context_.start_probe(server);
    member.informs_at = context_.now.plus_ms(kSlowProbeMs);
  }
  return true;
}

void Verifier::forget(ServerId server) {
  const auto entry = members_.extract(server);
  if (!entry) return;
  const Member& member = entry.mapped();
  if (member.probe) context_.decide(CancelProbe{*member.probe});
  for (const auto& [instance, caller] : member.waiting) context_.decide(Dismiss{caller.call, {}});
}

void Verifier::take_probe_result(ProbeId probe, const Result<int64_t>& found) {
  for (auto& [server, member] : members_) {
    if (member.probe != probe) continue;
    member.probe.reset();
    if (found) member.verified = *found;
    for (const auto& [instance, caller] : std::exchange(member.waiting, {}))
      member.verified == instance ? context_.admit(caller) : refuse(caller, instance, found);
  }
}

void Verifier::refuse(const Caller& caller, int64_t instance, const Result<int64_t>& found) {
  const ServerId server = caller.hello.server;
  const Failure failure = found ? Failure::other_process : Failure::no_answer;
  context_.decide(Dismiss{caller.call, refusal_frames(caller.hello, failure)});
  std::optional<int64_t>& logged = members_.at(server).logged;
  if (logged == instance) return;
  const bool is_logged = context_.remark_at_limited_rate(fmt::format(
      "refused {}, which claims to be server {} but was not found at {}: {}", caller.remote, server.value,
      context_.configured_address(server), found ? "another process answers there" : found.fault().message));
  if (is_logged) logged = instance;
}

// Only a caller with the configured name can expect DNS to catch up.
std::string Verifier::refusal_frames(const quorum::ElectionHello& hello, Failure failure) const {
  using Kind = quorum::Refusal::Kind;
  const Addresses& configured = context_.members.at(hello.server);
  const std::string expected = context_.configured_address(hello.server);
  std::string frames;
  if (is_named(configured) && is_among(address_in(hello.address), configured)) {
    const bool may_observe = failure != Failure::other_process && context_.local.leads_without(hello.server);
    frames = quorum::encode_refusal({may_observe ? Kind::pending_at_leader : Kind::pending, expected});
  }
  if (failure == Failure::slow) return frames;
  const bool has_data = context_.local.has_data();
  return frames + quorum::encode_refusal({has_data ? Kind::refused_with_data : Kind::refused, expected});
}

void Verifier::tick() {
  for (auto& [server, member] : members_) {
    if (!member.probe || context_.now < member.informs_at) continue;
    member.informs_at = context_.now.plus_ms(kSlowProbeMs);
    for (const auto& [instance, caller] : member.waiting)
      context_.decide(Inform{caller.call, refusal_frames(caller.hello, Failure::slow)});
  }
}

std::optional<Instant> Verifier::wake_at() const {
  std::optional<Instant> first;
  for (const auto& [server, member] : members_) {
    if (member.probe && (!first || member.informs_at < *first)) first = member.informs_at;
  }
  return first;
}

}  // namespace paddock::peer_identity
