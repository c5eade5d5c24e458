#include "protocol/quorum/shared_port.h"

#include <fmt/format.h>

#include "protocol/base/host_port.h"

namespace paddock::quorum {
namespace {

constexpr std::string_view kSharedPortTag = "|shared/";
constexpr size_t kMaxChannelResponseBytes = 4096;

}  // namespace

// A hello begins with a negative version, a packet with a small type, and a SASL login with '_'.
Opening classify_opening(std::string_view received) {
  if (received == kElectionRequest) return Opening::election_request;
  if (received == kLearnerRequest) return Opening::learner_request;
  if (kElectionRequest.starts_with(received) || kLearnerRequest.starts_with(received))
    return Opening::incomplete;
  const char first = received.front();
  if (first == '\xff') return Opening::hello;
  return first >= 'A' && first <= 'Z' ? Opening::other_http : Opening::learner;
}

ChannelResponse classify_response(std::string_view received) {
  if (received == kChannelGranted) return ChannelResponse::granted;
  if (kChannelGranted.starts_with(received)) return ChannelResponse::incomplete;
  if (!received.starts_with("HTTP/1.")) return ChannelResponse::other;
  if (received.find("\"etcdserver\"") != std::string_view::npos) return ChannelResponse::etcd;
  return received.size() > kMaxChannelResponseBytes ? ChannelResponse::other : ChannelResponse::incomplete;
}

std::string shared_port_suffix(int32_t port) {
  return fmt::format("{}{}", kSharedPortTag, port);
}

int32_t shared_port_in(std::string_view hello_address) {
  const size_t tag = hello_address.find(kSharedPortTag);
  if (tag == std::string_view::npos) return 0;
  const std::string_view rest = hello_address.substr(tag + kSharedPortTag.size());
  return parse_port_number(rest.substr(0, rest.find('|'))).value_or(0);
}

}  // namespace paddock::quorum
