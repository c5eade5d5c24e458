// The first bytes on a quorum port that also carries elections (paddock.sharedPeerPort). Pure.
//
// The caller requests a channel, and sends nothing else until it is granted. The request is valid HTTP, so
// one exchange identifies the listener: etcd responds with its version, and a server without the setting
// reads an oversized packet and closes the connection.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace paddock::quorum {

inline constexpr std::string_view kElectionRequest =
    "GET /version HTTP/1.1\r\nHost: paddock\r\nUpgrade: paddock-election\r\nConnection: close\r\n\r\n";
inline constexpr std::string_view kLearnerRequest =
    "GET /version HTTP/1.1\r\nHost: paddock\r\nUpgrade: paddock-learner\r\nConnection: close\r\n\r\n";
inline constexpr std::string_view kChannelGranted = "HTTP/1.1 101 Switching Protocols\r\n\r\n";

enum class Opening : uint8_t {
  incomplete,
  election_request,
  learner_request,
  hello,    // of an election, without a request
  learner,  // a packet or a login, without a request
  other_http,
};
Opening classify_opening(std::string_view received);

enum class ChannelResponse : uint8_t { incomplete, granted, etcd, other };
// The result is not `incomplete` for more than 4 KiB.
ChannelResponse classify_response(std::string_view received);

// Follows the address in a hello, before a claim. Servers without the setting ignore it.
std::string shared_port_suffix(int32_t port);
// 0 if the address has no such suffix.
int32_t shared_port_in(std::string_view hello_address);

}  // namespace paddock::quorum
