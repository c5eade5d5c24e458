// ChannelRequest: requests the election or the learner channel on a new connection to a shared peer port
// (protocol/quorum/shared_port.h), after TLS and before anything else.
//
// Owner: its caller and the pending operations. Threads: the loop thread.
#pragma once

#include <boost/asio/steady_timer.hpp>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "server/net/stream.h"

namespace paddock::net {

class ChannelRequest : public std::enable_shared_from_this<ChannelRequest> {
 public:
  enum class Outcome : uint8_t { granted, closed, timed_out, etcd };
  // Called once, never within start(), and not after cancel(). The stream is usable only if the channel is
  // granted. `reason` is for the log, and empty if the peer has simply closed the connection.
  using Done = std::function<void(Outcome, const std::string& reason, Stream)>;

  explicit ChannelRequest(Stream stream);

  void start(std::string_view request, int64_t timeout_ms, Done done);
  void cancel();

 private:
  void await_response();
  void read_response();
  void finish(Outcome outcome, const std::string& reason);

  Stream stream_;
  boost::asio::steady_timer deadline_;
  Done done_;
  std::string received_;
};

// The listener's side. Returns false if the connection is broken.
bool grant_channel(Stream& stream);

}  // namespace paddock::net
