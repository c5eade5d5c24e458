// The messages with which a Paddock server verifies that a caller on its election port is the process that
// listens at that member's configured address (rule "one machine per vote"). Pure.
//
//   claim     a hello whose address ends in "|paddock/INSTANCE/VERSION/1"
//   probe     a hello whose address is "paddock/probe"
//   identity  the frame that answers a probe: "PKID" INSTANCE
//   refusal   the frame that answers a false claim: "PKNO" ADDRESS
//
// Three more frames have the form of a refusal. Release 0.8 sends them only if the claim has its "/1".
//
//   "PKND"  a refusal by a server that has data
//   "PKWT"  the caller is not verified yet; a refusal or the admission follows
//   "PKOB"  the same from a leader, which the caller may observe meanwhile
//
// A member that does not know its id asks for it in the same way:
//
//   query      a hello whose address is "paddock/members"
//   directory  the frame that answers a query: "PKMD" TEXT (protocol/membership/member_directory.h)
//
// Apache ZooKeeper does not understand the suffix of a claim.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace paddock::quorum {

struct MemberClaim {
  int64_t instance = 0;        // a random number that identifies the process; not a secret
  int64_t config_version = 0;  // of the caller's committed configuration
  friend bool operator==(const MemberClaim&, const MemberClaim&) = default;
};

struct Refusal {
  enum class Kind : uint8_t { refused, refused_with_data, pending, pending_at_leader };
  Kind kind = Kind::refused;
  std::string expected_address;
  bool is_pending() const { return kind == Kind::pending || kind == Kind::pending_at_leader; }
  friend bool operator==(const Refusal&, const Refusal&) = default;
};

inline constexpr std::string_view kProbeAddress = "paddock/probe";
inline constexpr std::string_view kDirectoryAddress = "paddock/members";

std::string claim_suffix(const MemberClaim& claim);
std::optional<MemberClaim> claim_in(std::string_view hello_address);

// The encoders return a frame. The decoders take the body of any frame, and return nothing for another kind.
std::string encode_identity(int64_t instance);
std::optional<int64_t> decode_identity(std::string_view body);
std::string encode_refusal(const Refusal& refusal);
// The address is short and printable.
std::optional<Refusal> decode_refusal(std::string_view body);
std::string encode_directory_frame(std::string_view text);
// The result points into `body`.
std::optional<std::string_view> decode_directory_frame(std::string_view body);

}  // namespace paddock::quorum
