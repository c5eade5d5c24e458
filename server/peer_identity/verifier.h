// Verifier: with paddock.verifyPeerAddresses, admits a caller under a member's id only if it is the process
// that listens at that member's configured address (rule "one machine per vote"). It probes the address and
// compares the instance that answers with the caller's, so NAT and the spelling of an address do not matter.
//
// Owner: PeerIdentity. Threads: one.
//
// Invariants
// 1. At most one instance of a member is verified at a time. It is admitted again without a probe.
// 2. At most one probe of a member is in flight, and a bounded number of callers wait for it.
// 3. A refusal is not remembered, because the member's name may soon resolve to the caller.
// 4. A caller with a later configuration may have moved, so it is not probed. If its certificate, or the
//    address at which it awaits the call, is not the configured one, it is heard as a stranger. It then has
//    no vote, but can report that configuration.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "protocol/base/result.h"
#include "server/peer_identity/context.h"

namespace paddock::peer_identity {

class Verifier {
 public:
  explicit Verifier(Context& context) : context_(context) {}

  // See PeerIdentity::screen().
  std::optional<quorum::ElectionHello> screen(const quorum::ElectionHello& hello,
                                              bool has_other_certificate) const;
  // Returns false if the caller is not subject to the check.
  bool take_caller(const Caller& caller);
  // The member was removed, or has other addresses. The callers that wait are dismissed.
  void forget(ServerId server);
  void take_probe_result(ProbeId probe, const Result<int64_t>& found);
  void tick();
  std::optional<Instant> wake_at() const;

 private:
  enum class Failure : uint8_t { slow, no_answer, other_process };
  struct Member {
    std::optional<int64_t> verified;
    std::optional<int64_t> logged;  // the instance whose refusal was logged
    std::optional<ProbeId> probe;
    Instant informs_at;                 // the callers, if the probe is still in flight
    std::map<int64_t, Caller> waiting;  // by instance
  };

  void refuse(const Caller& caller, int64_t instance, const Result<int64_t>& found);
  std::string refusal_frames(const quorum::ElectionHello& hello, Failure failure) const;

  Context& context_;
  std::map<ServerId, Member> members_;
};

}  // namespace paddock::peer_identity
