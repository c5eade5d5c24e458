// Fragments and urgent packets on a link between two Paddock servers (docs/protocol/quorum.md section 18).
//
// A PING, its answer and an ACK are urgent: they may overtake the transactions and requests that wait for a
// slow link. A large packet is sent in fragments, so that they can overtake it as well.
#pragma once

#include <cstdint>

#include "protocol/quorum/records.h"

namespace paddock::quorum {

// The type of a packet whose data is the next part of another packet's encoding. Without data, it announces
// that the sender accepts fragments. The link consumes these packets, so the engine never sees one.
inline constexpr int32_t kFragmentPacket = 1005;

// Whether urgent packets may overtake a packet of this type. The other types change the state of the link.
constexpr bool may_be_overtaken(int32_t type) {
  switch (static_cast<PacketType>(type)) {
    case PacketType::request:
    case PacketType::proposal:
    case PacketType::commit:
    case PacketType::leader_ack:
    case PacketType::revalidate:
    case PacketType::sync:
    case PacketType::inform:
    case PacketType::ask_load:
    case PacketType::tell_load:
    case PacketType::condition:
    case PacketType::priority:
      return true;
    default:
      return false;
  }
}

}  // namespace paddock::quorum
