// IdentityProbe: asks which process listens at an election address (protocol/quorum/address_check.h). It
// dials as an election would, with TLS and the login, and leaves the existing connections alone.
//
// Owner: the election mesh. Pending operations share it. Threads: the loop thread.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/result.h"
#include "server/net/peers/election_mesh.h"
#include "server/net/peers/election_peer.h"

namespace paddock::net {

class IdentityProbe : public std::enable_shared_from_this<IdentityProbe>, private ElectionPeerOwner {
 public:
  // With the instance that has answered, or -1 for another program. Called once, and never within start().
  using Done = std::function<void(const Result<int64_t>& found)>;

  IdentityProbe(boost::asio::io_context& io, ElectionMeshOptions options);

  // Call it once. Requires: `addresses` is not empty.
  void start(std::vector<PeerAddress> addresses, int64_t timeout_ms, Done done);
  // `done` is not called any more.
  void cancel();

 private:
  // --- ElectionPeerOwner
  const ElectionMeshOptions& options() const override { return options_; }
  const std::string& hello() const override { return hello_; }
  void peer_message(ServerId peer, std::string_view body) override;
  void peer_up(ServerId /*peer*/) override {}
  void peer_down(ServerId peer) override;
  void peer_unreachable(ServerId peer, const std::string& why) override;
  void peer_refuses(ServerId peer, const quorum::Refusal& /*refusal*/) override { peer_down(peer); }

  void finish(const Result<int64_t>& found);

  boost::asio::io_context& io_;
  const ElectionMeshOptions options_;
  const std::string hello_;
  Done done_;
  std::shared_ptr<ElectionPeer> peer_;
  boost::asio::steady_timer deadline_;
};

}  // namespace paddock::net
